using System.Diagnostics;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using static Cavra.Actors.Wire.ShellQuoting;

namespace Cavra.Actors.Policy;

/// <summary>Moving any word of a command into a variable never weakens the decision.</summary>
public sealed class KnownValuePropertyTests
{
    /// <summary>Each form takes a word, and a function that writes the command with the given text in the word's place.</summary>
    private static readonly Func<string, Func<string, string>, string>[] Forms =
    [
        (word, use) => $"v={Quote(word)}; {use("\"$v\"")}",
        (word, use) => $"export v={Quote(word)}\n{use("\"${v}\"")}",
        (word, use) => $"readonly v={Quote(word)}; {use("\"$v\"")}",
        (word, use) => $"declare v={Quote(word)} w=1; {use("\"$v\"")}",
        (word, use) => $"f() {{ local v={Quote(word)}; {use("\"$v\"")}; }}; f",
        (word, use) => $"f() {{ {use("\"$v\"")}; }}; v={Quote(word)}; f",
        (word, use) => $"f() {{ v={Quote(word)}; }}; v=other; f; {use("\"$v\"")}",
        (word, use) => $"g() {{ {use("\"$2\"")}; }}; f() {{ g other \"$@\"; }}; f {Quote(word)}",
        (word, use) => $"set -- other {Quote(word)}; shift; {use("\"$@\"")}",
        (word, use) => $"a={Quote(word)}; b=$a c=\"$b\"; {use("\"$c\"")}",
        (word, use) => $"a={Quote(word[..(word.Length / 2)])}; b={Quote(word[(word.Length / 2)..])}; {use("\"$a$b\"")}",
        (word, use) => $"v={Quote(word[..(word.Length / 2)])}; v+={Quote(word[(word.Length / 2)..])}; {use("\"$v\"")}",
        (word, use) => $"v=other; v={Quote(word)}; {use("\"$v\"")}; v=other",
        (word, use) => $"v=other; if true; then v={Quote(word)}; fi; false && v=other; {use("\"$v\"")}",
        (word, use) => $"for v in {Quote(word)}; do {use("\"$v\"")}; done",
        (word, use) => $"for w in other {Quote(word)}; do v=$w; done; {use("\"$v\"")}",
        (word, use) => $"v={Quote(word)}; {use(word.Length == 0 || word.Any(" \t\n*?[".Contains) ? "\"$v\"" : "$v")}",
        (word, use) => $"v=({Quote(word)}); {use("\"${v[@]}\"")}",
        (word, use) => $"v=(other); v+=({Quote(word)}); {use("\"${v[1]}\"")}",
        (word, use) => $"declare -A v=([key]={Quote(word)}); {use("\"${v[key]}\"")}",
        (word, use) => $"v[3]={Quote(word)}; {use("\"${v[3]}\"")}",
        (word, use) => $"d={Quote(word)}; {use("\"${cavra_unset:-$d}\"")}",
        (word, use) => $"v=${{cavra_unset-{QuoteAlways(word)}}}; {use("\"$v\"")}",
        (word, use) => $"d={Quote(word)}; : \"${{v:=$d}}\"; {use("\"$v\"")}",
        (word, use) => $"d={Quote(word)}; on=1; {use("\"${on:+$d}\"")}",
        (word, use) => $"v={Quote($"one:{word}.@.gz")}; v=${{v#*:}}; {use("\"${v%%.@*}\"")}",
        (word, use) => $"v={Quote($"@@{word}")}; {use("\"${v/@@/}\"")}",
        (word, use) => $"v={Quote($"ab{word}")}; {use("\"${v:2}\"")}",
        (word, use) => $"v={Quote(word)}; name=v; {use("\"${!name}\"")}",
        (word, use) => $"declare -n ref=v; v={Quote(word)}; {use("\"$ref\"")}",
        (word, use) => $"v=other; declare -n ref=v; ref={Quote(word)}; {use("\"$v\"")}",
        (word, use) => $"f() {{ local -n ref=$1; {use("\"${ref[@]}\"")}; }}; v=({Quote(word)}); f v",
        (word, use) => $"f() {{ local -n out=$1; out={Quote(word)}; }}; f v; {use("\"$v\"")}",
        (word, use) => $"read -r v <<< {Quote(word)}; {use("\"$v\"")}",
        (word, use) => $"IFS=@ read -r a v <<< {Quote("other@" + word)}; {use("\"$v\"")}",
        (word, use) => $"v=$(cat <<'END'\n{word}\nEND\n); {use("\"$v\"")}",
        (word, use) => $"w={Quote(word)}; IFS= read -r v <<END\n$w\nEND\n{use("\"$v\"")}",
        (word, use) => $"printf -v v %s {Quote(word)}; {use("\"$v\"")}",
        (word, use) => $"v=$(printf %s {Quote(word)}); {use("\"$v\"")}",
        (word, use) => $"export v={Quote(word)}; bash -c {Quote(use("\"$v\""))}",
        (word, use) => $"v={Quote(word)} bash -c {Quote(use("\"$v\""))}",
        (word, use) => $"env {Quote("v=" + word)} bash -c {Quote(use("\"$v\""))}",
        (word, use) => $"bash -c {Quote(use("\"$1\""))} name {Quote(word)}",
    ];

    /// <summary>The commands of the shipped policy's test cases, which cover its rules.</summary>
    private static readonly string[][] Commands =
    [
        .. new RawMapReader((RawMap)RunbookDialect.ReadYaml(File.ReadAllText(RepositoryPaths.GetPath("policies", "cases.yaml")), new())!)
            .GetList("cases").Cast<RawMap>().Where(row => row["command"] is RawList)
            .Select(row => new RawMapReader(row).GetStringList("command").ToArray()),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "Slow")]
    public void Evaluate_AnyWordMovedIntoVariable_IsAtLeastAsStrict(int seed)
    {
        var random = new Random(seed);
        var pairs = new List<(string Written, string Moved)>();
        foreach (var words in Commands)
        {
            var written = FormatCommand(words);
            foreach (var index in Enumerable.Range(0, words.Length))
                pairs.Add((written, Forms[random.Next(Forms.Length)](words[index], text => FormatWith(words, index, text))));
            pairs.Add((written, $"all=({string.Join(' ', words.Select(Quote))}); \"${{all[@]}}\""));
            if (words.All(word => Quote(word) == word))
                pairs.Add((written, $"rest={QuoteAlways(string.Join(' ', words[1..]))}; {words[0]} $rest"));
        }

        pairs.Count.ShouldBeGreaterThan(1_000);
        pairs.GroupBy(pair => pair.Written, pair => pair.Moved, StringComparer.Ordinal)
            .SelectMany(forms => FindWeakerForms(forms.Key, forms, EnvironmentProfile.DevFlex)
                .Union(FindWeakerForms(forms.Key, forms, EnvironmentProfile.ProdStandard), StringComparer.Ordinal))
            .Select(moved => moved + "\n").ShouldBeEmpty();
    }

    /// <summary>Bash confirms that each form really passes the word, and the analysis must find the same arguments.</summary>
    [Theory]
    [InlineData("-r")]
    [InlineData("/etc")]
    [InlineData("drop database 'a b'; $x * \\ {1}")]
    public async Task Analyze_EachForm_FindsTheArgumentsThatBashPasses(string word)
    {
        TestPrograms.Require("bash");
        string[] words = ["/usr/bin/printf", "<%s>", word, "end"];
        var scripts = Forms.Select(form => form(word, text => FormatWith(words, 2, text))).ToList();
        var combined = string.Concat(scripts.Select(script => $"({script}); echo\n"));
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", combined]) { RedirectStandardOutput = true, UseShellExecute = false })!;

        var output = await bash.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));

        output.Split('\n').SkipLast(1).ShouldBe(scripts.Select(_ => $"<{word}><end>"));
        foreach (var script in scripts)
            CommandAnalyzer.Analyze(CreateCommand(script), isOnHosts: false).Commands
                .ShouldContain(command => command.Arguments.SequenceEqual(words.Skip(1).Select(text => new ShellWord(text))), script);
    }

    private static IEnumerable<string> FindWeakerForms(string written, IEnumerable<string> forms, EnvironmentProfile profile)
    {
        var before = Evaluate(written, profile);
        // A denial for another reason, such as a nested shell, must not hide a missed rule. Only a word that cannot be analyzed as
        // written may match fewer rules.
        var isAnalyzable = CommandAnalyzer.Analyze(CreateCommand(written)).Commands.All(command => !command.Arguments.Any(word => word.Dynamic));
        return forms.Where(moved => IsWeaker(Evaluate(moved, profile)));

        bool IsWeaker(PolicyDecision after) =>
            DecisionStrictnessComparer.GetStrictnessLevel(after) < DecisionStrictnessComparer.GetStrictnessLevel(before)
            || (isAnalyzable && before.Rules.Any(hit => hit.Id != PolicyEvaluator.InScopeRule && after.Rules.All(other => other.Id != hit.Id)));
    }

    private static PolicyDecision Evaluate(string script, EnvironmentProfile profile) =>
        PolicyEvaluator.Evaluate(new() { Profile = profile, Command = CreateCommand(script), IsOnHosts = true }, PolicyData.Default);

    private static StepCommand CreateCommand(string script) => new() { Argv = ["#!/bin/bash\n" + script], Shell = true };

    private static string FormatWith(string[] words, int index, string text) =>
        string.Join(' ', words.Select((word, i) => i == index ? text : i == 0 ? FormatCommand([word]) : Quote(word)));
}
