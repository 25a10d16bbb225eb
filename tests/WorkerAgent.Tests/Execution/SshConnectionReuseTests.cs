using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>The steps of a session share one SSH connection, which no other session can use.</summary>
[Trait("Tier", "Slow")]
public sealed partial class SshConnectionReuseTests(SandboxFixture sandbox, SshConnectionReuseTests.ConnectionHostFixture hostFixture)
    : IClassFixture<SandboxFixture>, IClassFixture<SshConnectionReuseTests.ConnectionHostFixture>
{
    [SshHostsFact]
    public async Task RunStep_SeveralSteps_LogsInOncePerSession()
    {
        var initialLogins = hostFixture.CountLogins();
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        foreach (var text in new[] { "one", "two", "three" })
            (await RunSuccessfulStepAsync(executor, workFolder, "echo", text)).StdoutTail.ShouldBe(text + "\n");
        (hostFixture.CountLogins() - initialLogins).ShouldBe(1);

        await RunSuccessfulStepAsync(executor, sandbox.CreateWorkFolder(), "true");

        (hostFixture.CountLogins() - initialLogins).ShouldBe(2);
    }

    [SshHostsFact]
    public async Task CachedConnection_HoldsNoKeyAndClosesWithSession()
    {
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        await RunSuccessfulStepAsync(executor, workFolder, "true");

        var clientPid = FindSshClientPids(workFolder).ShouldHaveSingleItem();
        Directory.GetFileSystemEntries($"/proc/{clientPid}/root/run/cavra/credentials").ShouldBeEmpty();
        await File.WriteAllTextAsync(Path.Combine(workFolder, "result.txt"), "private", CancellationToken.None);
        Directory.GetFileSystemEntries($"/proc/{clientPid}/root/work").ShouldBeEmpty();
        await executor.ReleaseSessionResourcesAsync(workFolder);

        FindSshClientPids(workFolder).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task RunStep_LastStepOnHost_ClosesConnectionBeforeSessionEnds()
    {
        var initialLogins = hostFixture.CountLogins();
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        var step = HostStepFactory.CreateSshStep([hostFixture.Planned], ["true"], workFolder, hostFixture.Key);
        ImmutableArray<PlannedStep> plan = [step.Planned! with { Number = 1 }, step.Planned! with { Number = 2 }];

        foreach (var planned in plan)
        {
            var result = await executor.RunStepAsync(
                step with { Planned = planned, ConnectionDemand = new HostConnectionDemand(plan) },
                new RecordingStepObserver(), CancellationToken.None);
            result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        }

        (hostFixture.CountLogins() - initialLogins).ShouldBe(1);
        await new Poller(SshConnectionPool.IdleTimeout / 2, TimeSpan.FromMilliseconds(20))
            .UntilAsync(() => FindSshClientPids(workFolder).Length == 0, "the SSH client to exit before its idle timeout");
    }

    [SshHostsFact]
    public async Task CachedConnection_Idle_ClosesAfterTimeout()
    {
        var clock = new TriggeredTimeProvider();
        var executor = sandbox.CreateExecutor(time: clock);
        var workFolder = sandbox.CreateWorkFolder();
        await RunSuccessfulStepAsync(executor, workFolder, "true");
        var clientPid = FindSshClientPids(workFolder).ShouldHaveSingleItem();

        clock.FireAllTimers();

        using var process = ProcessFdHandle.OpenIfExists(clientPid);
        (process?.WaitForExit(HostStepFactory.StepTimeout) ?? true).ShouldBeTrue();
    }

    [SshHostsFact]
    public async Task RunStep_DifferentKey_DoesNotReuseConnection()
    {
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        await RunSuccessfulStepAsync(executor, workFolder, "true");
        var otherStep = HostStepFactory.CreateSshStep([hostFixture.Planned], ["true"], workFolder, "no key at all\n"u8.ToArray());

        var result = await executor.RunStepAsync(otherStep, new RecordingStepObserver(), CancellationToken.None)
            .WaitAsync(HostStepFactory.StepTimeout);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
    }

    [SshHostsFact]
    public async Task B05_RunStep_AssignmentRevoked_SkipsRemainingHosts()
    {
        using var cancellation = new CancellationTokenSource();
        var leaseChecks = 0;
        var observer = new RecordingStepObserver { OnLeaseCheck = () => ++leaseChecks == 1 ? Task.CompletedTask : cancellation.CancelAsync() };
        var step = HostStepFactory.CreateSshStep(
            [hostFixture.Planned, hostFixture.Planned with { Name = "next" }], ["echo", "ran"], sandbox.CreateWorkFolder(), hostFixture.Key);

        var result = await sandbox.CreateExecutor().RunStepAsync(step, observer, cancellation.Token).WaitAsync(HostStepFactory.StepTimeout);

        (result.Reason, leaseChecks, observer.GetText("stdout")).ShouldBe((StepReason.Cancelled, 2, "ran\n"), result.Detail);
    }

    /// <summary>Simulates a worker whose channel is down: the worker stops reading output that it cannot forward.</summary>
    [SshHostsFact]
    public async Task RunStep_OutputReadAfterCommandExits_IsComplete()
    {
        const int length = 1_500_000;
        var markerFile = Path.Combine(hostFixture.Hosts["reached"].Root, "tmp", "over-" + Guid.NewGuid().ToString("N"));
        var script = $"head -c {length} /dev/zero | tr '\0' x; touch /tmp/{Path.GetFileName(markerFile)}";
        var observer = new RecordingStepObserver
        {
            OnOutput = (chunk, cancellationToken) => chunk.Type == "stdout" ? new ValueTask(WaitForFileAsync(markerFile, cancellationToken)) : default,
        };
        var step = HostStepFactory.CreateSshStep([hostFixture.Planned], ["sh", "-c", script], sandbox.CreateWorkFolder(), hostFixture.Key);

        var result = await sandbox.CreateExecutor(time: new DelaySkippingTimeProvider()).RunStepAsync(step, observer, CancellationToken.None)
            .WaitAsync(HostStepFactory.StepTimeout);

        (result.Outcome, observer.GetText("stdout").Length).ShouldBe((StepOutcome.Succeeded, length), result.Detail);
    }

    [SshHostsFact]
    public async Task RunStep_HostRestartedBetweenSteps_Reconnects()
    {
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        await RunSuccessfulStepAsync(executor, workFolder, "true");
        await hostFixture.Hosts.KillHostAsync("reached");
        await hostFixture.Hosts.RestartHostAsync("reached");

        (await RunSuccessfulStepAsync(executor, workFolder, "echo", "again")).StdoutTail.ShouldBe("again\n");
    }

    [SshHostsFact]
    public async Task RunStep_CancelledWhileHostUnresponsive_ReportsNotRun()
    {
        // Listen on this machine's address in the hosts' network.
        var gateway = hostFixture.Planned.Address[..(hostFixture.Planned.Address.LastIndexOf('.') + 1)] + "1";
        using var silentListener = new TcpListener(IPAddress.Parse(gateway), 0);
        silentListener.Start();
        var host = hostFixture.Planned with { Address = gateway, Port = ((IPEndPoint)silentListener.LocalEndpoint).Port };
        using var cancellation = new CancellationTokenSource();
        var step = HostStepFactory.CreateSshStep([host], ["true"], sandbox.CreateWorkFolder(), hostFixture.Key);
        var running = sandbox.CreateExecutor().RunStepAsync(step, new RecordingStepObserver(), cancellation.Token);
        using var connection = await silentListener.AcceptTcpClientAsync(CancellationToken.None).AsTask().WaitAsync(HostStepFactory.StepTimeout);

        await cancellation.CancelAsync();

        var result = await running.WaitAsync(HostStepFactory.StepTimeout);
        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Cancelled), result.Detail);
    }

    private async Task<StepExecutionResult> RunSuccessfulStepAsync(SandboxStepExecutor executor, string workFolder, params string[] argv)
    {
        var observer = new RecordingStepObserver();
        var step = HostStepFactory.CreateSshStep([hostFixture.Planned], [.. argv], workFolder, hostFixture.Key);
        var result = await executor.RunStepAsync(step, observer, CancellationToken.None).WaitAsync(HostStepFactory.StepTimeout);
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        return result with { StdoutTail = observer.GetText("stdout") };
    }

    private static Task WaitForFileAsync(string file, CancellationToken cancellationToken) =>
        new Poller(HostStepFactory.StepTimeout, TimeSpan.FromMilliseconds(5)).UntilAsync(() =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return File.Exists(file);
        }, $"{file} to exist");

    /// <summary>Returns the process IDs of the SSH clients that belong to a session, identified by its work folder.</summary>
    private static int[] FindSshClientPids(string workFolder)
    {
        var pids = Directory.GetDirectories("/proc").Select(Path.GetFileName).Where(name => int.TryParse(name, out _));
        return [.. pids.Select(name => int.Parse(name!)).Where(pid => IsSshClient(pid, workFolder))];
    }

    private static bool IsSshClient(int pid, string workFolder)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").StartsWith("ssh\0-F\0", StringComparison.Ordinal)
                && File.ReadAllText($"/proc/{pid}/environ").Split('\0').Contains($"TEST_WORK_FOLDER={workFolder}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>A real-time clock that fires timers shorter than five seconds immediately.</summary>
    private sealed class DelaySkippingTimeProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero && dueTime < TimeSpan.FromSeconds(5) ? TimeSpan.Zero : dueTime, period);
    }

    /// <summary>Provides the single SSH host that these tests use.</summary>
    public sealed class ConnectionHostFixture : IAsyncLifetime
    {
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        internal PlannedHost Planned => HostStepFactory.CreatePlannedHost(Hosts["reached"]);

        internal byte[] Key => File.ReadAllBytes(Hosts.KeyFile);

        internal int CountLogins() =>
            File.ReadLines(Hosts["reached"].Root + "/var/log/auth.log").Count(line => line.Contains("Accepted publickey", StringComparison.Ordinal));

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is null)
                _hosts = await SshHostFixture.StartAsync(new SshHostOptions("reached"));
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
