using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>After a read, a shared login starts the shell for the next read.</summary>
public sealed partial class SshConnectionReuseTests
{
    // The remote shell runs each command in a subshell, so it is the command's parent.
    private const string PrintShellCommand = "echo $PPID";
    private static readonly Poller ShellPoller = new(TimeSpan.FromSeconds(25), TimeSpan.FromMilliseconds(50));

    [SshHostsFact]
    public async Task SpareShell_AfterRead_RunsOnlyTheNextRead()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var spare = await ReadAndFindSpareShellAsync(pool);

        (await RunScriptAsync(pool, PrintShellCommand)).StdoutTail.Trim().ShouldBe(spare);

        spare = await ReadAndFindSpareShellAsync(pool);
        var change = await RunScriptAsync(pool, "echo $PPID $SSH_CONNECTION", isRead: false);
        var (shell, port) = (change.StdoutTail.Split(' ')[0], change.StdoutTail.Split(' ')[2]);
        shell.ShouldNotBe(spare);
        await ShellPoller.UntilAsync(async () => await FindShellAsync(port) == "");
    }

    [SshHostsFact]
    public async Task SpareShell_LoginCloses_Ends()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var spare = await ReadAndFindSpareShellAsync(pool);

        await pool.CloseLoginsForTokensAsync(["token"]);

        await ShellPoller.UntilAsync(async () => (await hostFixture.Hosts.RunCommandAsync("reached", $"test -s /proc/{spare}/exe")).ExitCode != 0);
    }

    [SshHostsFact]
    public async Task SpareShell_KilledWhileIdle_ReadUsesNewShell()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var spare = await ReadAndFindSpareShellAsync(pool);
        await hostFixture.Hosts.RunCommandAsync("reached", $"kill -KILL {spare}");

        (await RunScriptAsync(pool, PrintShellCommand)).StdoutTail.Trim().ShouldNotBe(spare);
    }

    [SshHostsFact]
    public async Task SpareShell_DiesAfterScriptWasSent_ReadIsRepeatedOnce()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var spare = await ReadAndFindSpareShellAsync(pool);
        var hasKilled = false;
        // The lease is checked after the shell was taken, and before it receives the script.
        var observer = new RecordingStepObserver
        {
            OnLeaseCheck = async () =>
            {
                if (!Interlocked.Exchange(ref hasKilled, true))
                    (await hostFixture.Hosts.RunCommandAsync("reached", $"kill -KILL {spare}")).ExitCode.ShouldBe(0);
            },
        };

        await RunScriptAsync(pool, "echo ran", observer: observer);

        (hasKilled, observer.GetText("stdout")).ShouldBe((true, "ran\n"));
    }

    private async Task<string> ReadAndFindSpareShellAsync(SharedLoginPool pool)
    {
        var output = (await RunScriptAsync(pool, "echo $PPID $SSH_CONNECTION")).StdoutTail.Split(' ');
        var spare = "";
        await ShellPoller.UntilAsync(async () => (spare = await FindShellAsync(output[2])) != "" && spare != output[0]);
        return spare;
    }

    /// <summary>Returns the process ID of the idle shell on the connection from a client port, or an empty string.</summary>
    private async Task<string> FindShellAsync(string port)
    {
        var script = $"""
            for p in /proc/[0-9]*; do
              [ "$(tr -d '\0' <$p/cmdline)" = /bin/sh ] && grep -qza '^SSH_CONNECTION=[^ ]* {port} ' $p/environ && basename $p
            done 2>/dev/null
            """;
        return (await hostFixture.Hosts.RunCommandAsync("reached", script)).Output.Trim();
    }

    private async Task<StepExecutionResult> RunScriptAsync(
        SharedLoginPool pool, string script, bool isRead = true, RecordingStepObserver? observer = null)
    {
        var step = HostStepFactory.CreateSshStep([hostFixture.Planned], ["sh", "-c", script], sandbox.CreateWorkFolder(), hostFixture.Key);
        var planned = step.Planned! with { IsProvenReadOnly = isRead };
        observer ??= new();
        var result = await _sharingExecutor.Value
            .RunStepAsync(step with { Planned = planned, LoginSharing = pool.CreateGrant(1) }, observer, CancellationToken.None)
            .WaitAsync(HostStepFactory.StepTimeout);
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        return result with { StdoutTail = observer.GetText("stdout") };
    }
}
