using System.Diagnostics;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Policy;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Privacy;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>The same script without reports says what a shell must print and return.</summary>
public sealed class ValueReportTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    [Theory]
    [InlineData(". ./env && echo \"$A and $B\" && echo $B >&2")]
    [InlineData("set -eua; . ./env >/dev/null 2>&1; env | grep -e ^A= -e cavra_")]
    [InlineData("if [ -f env ]; then X=1 . ./env; fi; (. ./env; echo $A) | cat")]
    [InlineData(". ./fails || echo $? $A; set -e; . ./fails; echo unreached")]
    [InlineData("case x in x) . ./env;; esac; f() { . ./env; echo $1 $A; }; f one")]
    [InlineData("set -- p q; IFS=:; false; . ./env # note\necho $? $# $A; absent-program")]
    [InlineData("export $(cat env | xargs) && echo $B; eval \"$(cat env)\"; echo $A")]
    [InlineData("set -e; P=$(cat value; exit 3) || echo $? $P; P=$(cat absent); echo unreached")]
    [InlineData("echo \"$(cat value)$(true)\" `cat value` ${U:-$(echo $(cat value))} '$(text)'")]
    [InlineData("cat <<E\nline $(cat value)\nE\n{ echo $(cat value); } >copy 2>&1; wc -c <copy")]
    [InlineData("set -eu; while IFS== read -r n v; do echo $n $v; done <env; echo \"[$IFS]\"; read v </dev/null; echo unreached")]
    [InlineData("exec 7>lock 6>&2; P=$(cat value) printenv P >&6; wc -c <lock")]
    [InlineData("bash -ec \". ./env; echo \\$A\"; sh -c '. ./env' >log 2>&1; wc -c <log")]
    public async Task Script_WithReports_DiffersOnlyInItsMasks(string script)
    {
        foreach (var shell in new[] { "bash", "sh" })
        {
            var plain = await RunAsync(shell, script, isReported: false);

            plain.ShouldContain("walrus");
            (await RunAsync(shell, script, isReported: true)).ShouldBe(Mask(Mask(plain, "walrus-a"), "walrus-b"), shell);
        }

        static string Mask(string text, string value) => text.Replace(value, "***", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("set -x; source ./env; echo $B")]
    [InlineData("set -x; P=$(<value)")]
    [InlineData("set -x; mapfile -t all <env; echo ${all[1]#*=}")]
    [InlineData("source <(cat env); echo $A | base64")]
    [InlineData("seq -f walrus-%g 300 | while read n; do echo $n; done")]
    [InlineData("P=$(seq -f walrus-%g 200000); echo ${P:0:20}")]
    public async Task BashScript_PrintsAValue_ItIsMasked(string script)
    {
        var output = await RunAsync("bash", script, isReported: true);

        output.ShouldContain("***");
        output.ShouldNotContain("walrus");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Each stream has its own redactor, because neither may rely on the other's reports.</summary>
    private static async Task<string> ReadAsync(Stream source, ConnectorCall call)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        using var masks = redactor.OpenStream();
        await using var stream = new ValueReportStream(source, call.Nonce, redactor);
        var text = new StringBuilder();
        var buffer = new byte[4096];
        while (await stream.ReadAsync(buffer) is > 0 and var count)
            text.Append(Encoding.UTF8.GetString(masks.Append(buffer.AsSpan(0, count))));
        return text + Encoding.UTF8.GetString(masks.Complete());
    }

    private async Task<string> RunAsync(string shell, string script, bool isReported)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "env"), "A=walrus-a\nB=walrus-b\n");
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "fails"), "A=walrus-a\nreturn 4\n");
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "value"), "walrus-a\n");
        var step = new PlannedStep
        {
            Number = 1,
            Name = "Test",
            Phase = default,
            Command = new() { Argv = [script], Shell = true },
            SandboxProfile = "",
            Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
            Digest = "",
            Privacy = isReported ? new() { Sites = [.. Enumerable.Range(0, 20)] } : null,
        };
        var call = new ConnectorCall(step, step.Command, null, "0123456789abcdef");
        using var process = Process.Start(new ProcessStartInfo(shell, ["-c", ValueReportScript.AddReports(call, step.Command).Argv[0]])
        {
            WorkingDirectory = _folder.FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var texts = await Task.WhenAll(ReadAsync(process.StandardOutput.BaseStream, call), ReadAsync(process.StandardError.BaseStream, call));
        await process.WaitForExitAsync();
        return $"{texts[0]}\nerrors: {texts[1]}\nexit code: {process.ExitCode}";
    }
}
