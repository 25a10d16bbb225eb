using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests the shell in which ad hoc commands run.</summary>
public sealed partial class SshCertificateStepTests
{
    [SshHostsTheory]
    [InlineData(null)]
    [InlineData("root")]
    public async Task RunAdHocCommand_FailingGuardWithBashRedirection_SkipsTheChange(string? become)
    {
        var (result, output) = await RunAdHocAsync("open", "echo f{,.bak}; ls /missing &>/dev/null && echo removed", become);

        (result.ExitCode, output).ShouldBe((2, "f f.bak\n"), result.Detail);
    }

    [SshHostsTheory]
    [InlineData("open", "false", "bash\n")]
    [InlineData("open", "echo $missing", "bash\n")]
    [InlineData("posix", "false", "\n")]
    [InlineData("posix", "echo $missing", "\n")]
    public async Task RunAdHocCommand_PosixSyntax_PrefersBashAndStopsAtTheFirstError(string host, string error, string shell)
    {
        var (result, output) = await RunAdHocAsync(host, $"echo ${{BASH_VERSION:+bash}}; {error}; echo continued");

        (result.Outcome, output).ShouldBe((StepOutcome.Failed, shell), result.Detail);
    }

    [SshHostsTheory]
    [InlineData("echo started; true &>/dev/null", null, null)]
    [InlineData("echo started; true &>/dev/null", null, "root")]
    [InlineData("sh -c 'echo started'", "true &>/dev/null", null)]
    [InlineData("sh -c 'echo started'", "true &>/dev/null", "root")]
    public async Task RunAdHocCommand_BashSyntaxOnHostWithoutBash_RunsNothing(string text, string? rollback, string? become)
    {
        var (result, output) = await RunAdHocAsync("posix", text, become, rollback);

        (result.Outcome, result.Reason, output).ShouldBe((StepOutcome.NotRun, StepReason.ExpectationFailed, ""), result.Detail);
        result.Detail.ShouldMention("posix ... bash ... &>");
    }

    private Task<(StepExecutionResult End, string Output)> RunAdHocAsync(string host, string text, string? become = null, string? rollback = null)
    {
        var built = AdHocRunbookBuilder.BuildRunbook(new(text) { Hosts = [host], Rollback = rollback ?? "true" }, out _)!.Steps[0];
        return RunStepAsync(host, built.Command.Argv, isScript: built.Command.Shell, configureStep: step => step with
        {
            Planned = step.Planned! with { Command = built.Command, Become = become, Rollback = new(built.Rollback!.Command, 60, []) },
        });
    }
}
