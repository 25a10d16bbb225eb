using System.Diagnostics;
using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.CommandAnalysis.Tests.Differential;

/// <summary>Compares what the analysis concludes about computed words with what bash, dash, find and xargs really do.</summary>
[Trait("Tier", "Slow")]
public sealed class ShellFormDifferentialTests
{
    private const int BatchSize = 1_000;

    private static readonly string[] BraceParts =
        ["{", "{", "}", "}", ",", ",", "..", "1", "3", "a", "'{'", "','", "'}'", "\"{a,b}\"", "\\{", "\\,", "\\}", "'..'", "\"'\"", "'\"'", "\"\\\"\""];

    [Fact]
    public async Task VerifyCommand_GeneratedShellForms_HaveNoSideEffects()
    {
        Assert.SkipUnless(CommandSandbox.IsAvailable, "needs bubblewrap, strace, bash, dash, git and tar");
        var count = ReadSetting("CAVRA_DIFFERENTIAL_COUNT", 300);
        var generator = new ShellFormGenerator(ReadSetting("CAVRA_DIFFERENTIAL_SEED", 1));
        var proven = Enumerable.Range(0, count * 20).Select(_ => generator.CreateScript()).Distinct(StringComparer.Ordinal)
            .Select(CreateIfProven).OfType<SandboxCommand>().Take(count).ToList();

        foreach (var batch in proven.Chunk(BatchSize))
            (await CommandSandbox.FindViolationsAsync(batch)).ShouldBeEmpty();

        proven.Count.ShouldBe(count);
        foreach (var form in (string[])["xargs", "-exec", "sort $("])
            proven.ShouldContain(command => command.Script.Contains(form, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("sort a.txt $(pgrep none)-oout")]
    [InlineData("end=\\;; find dir -name '*.log' -exec echo \"$end\" -delete -exec echo \\;")]
    [InlineData("echo -oout | xargs -IZ -L1 sort a.txt")]
    [InlineData("#!/bin/bash\nsort {-oout,'a.txt'}")]
    [InlineData("#!/bin/bash\nOPTIND='a[$(touch out)]'; ls")]
    public async Task VerifyCommand_FormThatWrites_IsNotProven(string script)
    {
        Assert.SkipUnless(CommandSandbox.IsAvailable, "needs bubblewrap, strace, bash, dash, git and tar");

        var violations = await CommandSandbox.FindViolationsAsync([new SandboxCommand(script, [])]);

        violations.ShouldContain(text => text.StartsWith("changed", StringComparison.Ordinal));
        CreateIfProven(script).ShouldBeNull();
    }

    [Fact]
    public async Task Parse_WordWithBracesIsConstant_BashLeavesItUnchanged()
    {
        Assert.SkipUnless(CommandSandbox.IsInstalled("bash"), "needs bash");
        var random = new Random(1);
        var words = Enumerable.Range(0, 20_000).Select(_ => string.Concat(random.GetItems(BraceParts, random.Next(2, 8))))
            .Select(word => (Written: word, Read: ShellScriptParser.Parse("x " + word, isBash: true).Commands[0].Words[1],
                Strict: TryParseStrictly(word)))
            .Where(word => !word.Read.Dynamic || word.Strict is not null).ToList();
        var script = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(script, words.Select(word => $"echo {word.Written}"));
            using var bash = Process.Start(new ProcessStartInfo("bash", [script]) { RedirectStandardOutput = true, UseShellExecute = false })!;

            var printed = (await bash.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(2))).TrimEnd('\n').Split('\n');

            printed.ShouldBe(words.Select(word => word.Read.Text));
            printed.ShouldBe(words.Select(word => word.Strict));
        }
        finally
        {
            File.Delete(script);
        }
    }

    private static string? TryParseStrictly(string word)
    {
        try
        {
            return StrictShellParser.Parse("x " + word, isBash: true).Commands[0].Words[1].Literal;
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    private static SandboxCommand? CreateIfProven(string script) =>
        ReadOnlyCommandVerifier.VerifyCommand(new() { Argv = [script], Shell = true }, DeclaredCredentials.None) is { FailureReason: null } proof
            ? new SandboxCommand(script, [.. proof.Programs, "gzip"])
            : null;

    private static int ReadSetting(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
}
