using System.Diagnostics;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Runbooks.Tests.Shells;

/// <summary>Runs the rewritten scripts in real shells. <c>words</c> is a file with the lines <c>a</c> and <c>b</c>.</summary>
public sealed class PipelineCheckTests : IDisposable
{
    private const string NextLine = "\necho next";

    /// <summary>A writer that reports a closed pipe with its own exit code, as curl and Python do.</summary>
    private const string StubbornWriter = "sh -c 'trap \"\" PIPE; while echo y; do :; done; exit 23' 2>/dev/null";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cavra-pipeline-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("cat absent | sort | cat >out")]
    [InlineData("cat words | sh -c 'cat; exit 3' | cat")]
    [InlineData("false | true")]
    [InlineData("cat absent | head -n 1")]
    [InlineData("grep a absent | cat")]
    [InlineData("diff words absent | cat")]
    [InlineData("cat words absent | grep a >out")]
    [InlineData("echo \"$unset\" | cat")]
    [InlineData("cat absent |\n  # sorted\n  sort")]
    [InlineData("cat absent - <<EOF | cat\ntext | more\nEOF")]
    [InlineData("count=$(cat absent | wc -l)")]
    [InlineData("count=`cat absent | wc -l`")]
    [InlineData("echo \"$(cat absent | wc -l)\" \"$(echo | cat)\" >out")]
    [InlineData("for name in $(cat absent | sort); do rm \"$name\"; done")]
    [InlineData("save() { cat absent | cat >out; echo next; }\nsave")]
    [InlineData("dump() { cat absent; echo done; }\ndump | cat")]
    [InlineData("for f in absent words; do cat $f; done | cat")]
    [InlineData("case a in a | b) cat absent | cat ;; esac")]
    [InlineData("if true; then (cat absent | cat; echo next) fi")]
    [InlineData("trap 'echo cleaned' EXIT; IFS=,; cat absent | cat")]
    public async Task Change_FailedFeeder_StopsBeforeTheNextLine(string script)
    {
        foreach (var shell in ListShells())
        {
            var (exitCode, output) = await RunAsync(shell, script + NextLine);

            exitCode.ShouldNotBe(0, shell);
            output.ShouldNotContain("next", Case.Sensitive, shell);
        }
    }

    [Theory]
    [InlineData("yes | head -n 1", "y")]
    [InlineData("while :; do echo y; done | cat | head -n 1", "y")]
    [InlineData(StubbornWriter + " | head -n 1", "y")]
    [InlineData("grep z words | grep -v y | wc -l", "0")]
    [InlineData("env LC_ALL=C grep z words | wc -l", "0")]
    [InlineData("echo words | xargs grep z | wc -l", "0")]
    [InlineData("ls *.absent | wc -l", "0")]
    [InlineData("echo a | diff - words | tail -n 1 | wc -l", "1")]
    [InlineData("for w in z b; do grep $w words; done | cat", "b")]
    [InlineData("cat words | while read -r w; do [ $w = a ] && echo $w; done | cat", "a")]
    [InlineData("if cat words absent | grep -q a; then echo found; fi", "found")]
    [InlineData("if ! cat absent | cat; then echo failed; fi", "failed")]
    [InlineData("cat absent | cat || echo handled; echo a | cat", "handled\na")]
    [InlineData("echo \"[$(cat absent | cat || true)]\"", "[]")]
    [InlineData("if [ -z \"$(cat absent | cat)\" ]; then echo empty; fi", "empty")]
    [InlineData("set +e; sh -c 'exit 7'; echo $? | cat; cat absent | cat; echo $?", "7\n1")]
    [InlineData("echo 'a | b' \"$(echo c | tr c d)\" # e | f", "a | b d")]
    [InlineData("cat absent | cat & wait $!; echo waited", "waited")]
    public async Task Change_NoFailureOrAHandledOne_Continues(string script, string expected)
    {
        foreach (var shell in ListShells())
            (await RunAsync(shell, script + NextLine)).ShouldBe((0, expected + "\nnext\n"), shell);
    }

    [Theory]
    [InlineData(StubbornWriter + " | sed 1q", "y")]
    [InlineData("set +o pipefail; cat absent | wc -l", "0")]
    [InlineData("sh -c 'exit 7' | cat\necho ${PIPESTATUS[0]}", "7")]
    [InlineData("set -E; trap 'echo trapped' ERR; grep z words |& wc -l", "0")]
    [InlineData("count() { cat words | wc -l; }; export -f count; bash -c count | cat", "2")]
    [InlineData("[[ a =~ ^(a|b)$ ]] && time grep z words | wc -l", "0")]
    public async Task Change_BashFeature_KeepsItsMeaning(string script, string expected) =>
        (await RunAsync("bash", script + NextLine)).ShouldBe((0, expected + "\nnext\n"));

    [Theory]
    [InlineData("#!/bin/sh\nfalse | cat")]
    [InlineData("false | cat")]
    [InlineData(AdHocScript.Header + "set +eu # typed at a prompt\nfalse | cat")]
    public void AddChecks_ScriptWithoutTheDefaultShell_IsUnchanged(string script) => PipelineCheckScript.AddChecks(script).ShouldBe(script);

    private static IEnumerable<string> ListShells() => ["bash", "sh", .. TestPrograms.Find("busybox") is null ? Array.Empty<string>() : ["busybox"]];

    private async Task<(int ExitCode, string Output)> RunAsync(string shell, string script)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "words"), "a\nb\n", cancellationToken);
        string[] applet = shell == "busybox" ? ["sh"] : [];
        // The test host ignores SIGPIPE, and its children would inherit that.
        string[] arguments = ["--default-signal=PIPE", TestPrograms.Require(shell), .. applet, "-c", PipelineCheckScript.AddChecks(DefaultShell.Apply(script))];
        using var process = Process.Start(new ProcessStartInfo("env", arguments)
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        var errors = process.StandardError.ReadToEndAsync(cancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        (await errors).ShouldNotContain("syntax error");
        return (process.ExitCode, output);
    }
}
