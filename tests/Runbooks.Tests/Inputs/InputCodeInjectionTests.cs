using System.Diagnostics;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

/// <summary>
/// Tests that an input value cannot change which commands run, regardless of the interpreter that parses the surrounding code.
/// </summary>
public sealed class InputCodeInjectionTests
{
    // Code snippets with a placeholder for an input template. The language determines whether a template is allowed in each position.
    private static readonly string[] CodeSnippets = ["a {0} b", "a '{0}' b", "a \"{0}\" b", "a \"$(b {0})\"", "s/a/{0}/g", "select 'x{0}y' from t",
        ".a == \"{0}\"", "# {0}", "a\\{0}", "a ${0}"];

    private static readonly string[] HostileFragments =
        ["'", "\"", "\\", "`", "$(touch pwned)", "; touch pwned", "\n", " ", "&", "|", "$", "{", "}", "#", "--", "/*", "/", "/e", "a", "é", "(", ")",
            "!", "%s", "-c", "=", "*", "\\(", "''", "~", "<", ">"];

    private static readonly Gen<string> HostileValues = Gen.Elements(HostileFragments).NonEmptyListOf().Select(string.Concat);

    public static TheoryData<string> GetInterpreterNames() => [.. InterpreterCatalog.All.Select(r => r.Key).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(GetInterpreterNames))]
    public void SubstituteInputs_HostileValueInCode_KeepsCodeStructure(string program)
    {
        var syntax = InterpreterCatalog.FindByProgram(program)!;
        var allowed = (from text in CodeSnippets
                       from form in InterpreterArgvGenerator.CreateArgvVariants(program, syntax, text.Replace("{0}", "{{inputs.x}}", StringComparison.Ordinal))
                       where TemplateQuotingAnalyzer.AnalyzeArguments(form).TrueForAll(p => p.Problem is null)
                       select form).ToList();
        if (syntax.Language == CodeLanguage.Other)
            allowed.ShouldBeEmpty();
        else
            allowed.ShouldNotBeEmpty();
        Prop.ForAll(Arb.From(HostileValues), value => allowed.ForEach(form =>
            CodeStructureExtractor.ExtractStructure(syntax.Language, SubstituteValue(form, value)).ShouldBe(
                CodeStructureExtractor.ExtractStructure(syntax.Language, SubstituteValue(form, "QZ")).Replace("QZ", value, StringComparison.Ordinal),
                string.Join(' ', form))))
                    .Check(Reproducible.Cases(12));
    }

    [Theory]
    [MemberData(nameof(GetInterpreterNames))]
    public void SubstituteInputs_OperandResemblingCodeOption_IsNotAnOption(string program)
    {
        var syntax = InterpreterCatalog.FindByProgram(program)!;
        var options = syntax.Code.Select(c => $"-{c}touch pwned").Concat(syntax.CodeOptions.Select(o => o + "=touch pwned"))
            .Concat(syntax.PlusIsCode ? ["+!touch pwned"] : []);
        foreach (var value in options)
        {
            string[] argv = [program, "{{inputs.x}}", "more"];
            if (TemplateQuotingAnalyzer.AnalyzeArguments(argv).TrueForAll(p => p.Problem is null))
                syntax.IsCodeOption(SubstituteValue(argv, value)[1]).ShouldBeFalse(value);
        }
    }

    [Theory]
    [InlineData("ssh deploy@web-1|systemctl restart {{inputs.x}}", "x; id", "systemctl restart 'x; id'")]
    [InlineData("ssh web-1|systemctl|restart|{{inputs.x}}", "x; id", "'x; id'")]
    [InlineData("ssh web-1|systemctl restart {{inputs.x}}", "nginx.service", "systemctl restart nginx.service")]
    [InlineData("ssh web-1|psql -c \"select '{{inputs.x}}'\"", "a'b\"$c", "psql -c \"select 'a''b\\\"\\$c'\"")]
    [InlineData("docker exec db|psql|-c|select '{{inputs.x}}'", "a'b", "select 'a''b'")]
    [InlineData("docker run --rm alpine|sh|-c|ls {{inputs.x}}", "; id", "ls '; id'")]
    [InlineData("find /srv -exec|sh|-c|ls {{inputs.x}}|;", "; id", "ls '; id'")]
    [InlineData("mysql -e|select \"{{inputs.x}}\"", "\\\" or 1", "select \"\\\\\"\" or 1\"")]
    [InlineData("sed -i|s/^version=.*/version={{inputs.x}}/|f", "1.2/e; id", "s/^version=.*/version=1.2\\/e\\; id/")]
    public void SubstituteInputs_LanguageWithQuotingRule_QuotesValue(string command, string value, string expected)
    {
        var words = command.Split('|');
        SubstituteValue([.. words[0].Split(' '), .. words.Skip(1)], value).ShouldContain(expected);
    }

    [Theory]
    [InlineData("sh", "-c", "printf %s. {{inputs.x}}")]
    [InlineData("sh", "-c", "printf %s. \"{{inputs.x}}\"")]
    [InlineData("sh", "-c", "printf %s. '{{inputs.x}}'")]
    [InlineData("sh", "-c", "sh -c \"printf %s. '{{inputs.x}}'\"")]
    [InlineData("sqlite3", ":memory:", "select '{{inputs.x}}' || '.'")]
    [InlineData("jq", "-njr", "\"{{inputs.x}}.\"")]
    [InlineData("sed", "-nz", "s/.*/{{inputs.x}}./p", "/etc/hostname")]
    public void SubstituteInputs_HostileValueInRealProgram_IsPrintedVerbatim(params string[] argv)
    {
        foreach (var value in HostileValues.Sample(20, 30).Concat(HostileFragments).Where(v => argv[0] != "sqlite3" || !v.Contains('\n')))
            RunAndReadOutput(SubstituteValue(argv, value)).TrimEnd('\n', '\0').ShouldBe(value + ".", string.Join(' ', SubstituteValue(argv, value)));
    }

    [Theory]
    [InlineData("df -P {{inputs.x}} | awk 'NR > 1 && $5+0 > 80 {print $6}'", null)]
    [InlineData("awk -v max={{inputs.x}} '$5 > max' f | sed -n 1,5p", null)]
    [InlineData("ssh web-1 \"systemctl restart {{inputs.x}}\"", null)]
    [InlineData("host={{inputs.x}}; ssh \"$host\" uptime", null)]
    [InlineData("psql -v id={{inputs.x}} <<'SQL'\nselect :'id';\nSQL", null)]
    [InlineData("echo {{inputs.x}}; ssh web-1 'bash -s' <<'EOF'\nuptime\nEOF", null)]
    [InlineData("echo {{inputs.x}}; ssh web-1 <<EOF\nuptime $(date)\nEOF", null)]
    [InlineData("v={{inputs.x}}; ssh web-1 <<EOF\nls $v\nEOF", "from standard input")]
    [InlineData("v={{inputs.x}}; psql <<EOF\nselect $v\nEOF", "from standard input")]
    [InlineData("n=$(wc -l < f); psql -c \"select $n\"; echo {{inputs.x}}", null)]
    [InlineData("awk \"{ print {{inputs.x}} }\" f", "as code")]
    [InlineData("v={{inputs.x}}; w=\"$v\"; psql -c \"select $w\"", "as code")]
    [InlineData("for v in a {{inputs.x}}; do sh -c \"ls $v\"; done", "as code")]
    [InlineData("v=$(echo {{inputs.x}}); ssh web-1 \"ls $v\"", "as code")]
    [InlineData("set -- {{inputs.x}}; sh -c \"ls $1\"", "as code")]
    [InlineData("echo {{inputs.x}} | while read -r v; do sh -c \"ls $v\"; done", "as code")]
    [InlineData("echo {{inputs.x}} | sh", "from standard input")]
    [InlineData("echo \"select '{{inputs.x}}'\" | psql", "from standard input")]
    [InlineData("psql <<< \"select {{inputs.x}}\"", "from standard input")]
    [InlineData("run() { echo \"$*\"; \"$@\"; }; run ls {{inputs.x}}", null)]
    [InlineData("echo {{inputs.x}} | ssh web-1 'bash -s'", "from standard input")]
    [InlineData("tool={{inputs.x}}; $tool --version", "select the program")]
    [InlineData("{{inputs.x}} --version", "select the program")]
    [InlineData("timeout 5 {{inputs.x}}", "select the program")]
    [InlineData("export {{inputs.x}}", "select the variable")]
    public void ValidateTemplates_InputInScript_RejectsOnlyIfItCouldBecomeCode(string script, string? problem)
    {
        if (problem is null)
            ShellInputBinder.ValidateTemplates(script).ShouldBeNull();
        else
            ShellInputBinder.ValidateTemplates(script).ShouldNotBeNull().ShouldContain(problem);
        ShellInputBinder.ValidateTemplates(script, _ => true).ShouldBeNull();
    }

    [Theory]
    [InlineData("sh|-c|ls \"$1\"|sh|{{inputs.x}}", true)]
    [InlineData("sh|-c|set -x; \"$@\"|sh|ls|{{inputs.x}}", true)]
    [InlineData("sh|-c|\"$@\"|sh|{{inputs.x}}", false)]
    [InlineData("sh|-c|eval \"$1\"|sh|{{inputs.x}}", false)]
    [InlineData("sh|-c|echo \"$1\" > f; sh < f|sh|{{inputs.x}}", false)]
    [InlineData("sh|-c|v={{inputs.x}}; psql -c \"select $v\"", false)]
    [InlineData("sh|-c|sh -c \"ls $2\"|sh|a|{{inputs.x}}", false)]
    [InlineData("perl|-e|print $ARGV[0]|--|{{inputs.x}}", true)]
    public void AnalyzeArguments_PositionalInput_RejectsOnlyIfItCouldBecomeCode(string command, bool allowed) =>
        TemplateQuotingAnalyzer.AnalyzeArguments(command.Split('|')).TrueForAll(p => p.Problem is null).ShouldBe(allowed);

    private static string[] SubstituteValue(string[] argv, string value) =>
        [.. InputSubstitution.SubstituteInputs(new StepCommand { Argv = [.. argv] }, new Dictionary<string, string> { ["x"] = value }).Argv];

    private static string RunAndReadOutput(string[] argv)
    {
        var startInfo = new ProcessStartInfo(
            argv[0])
        { UseShellExecute = false, RedirectStandardOutput = true, WorkingDirectory = Path.GetTempPath() };
        foreach (var argument in argv.Skip(1))
            startInfo.ArgumentList.Add(argument);
        using var process = Process.Start(startInfo)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit(30_000).ShouldBeTrue();
        return output;
    }
}
