using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>The steps of a session share one SSH connection, which no other session can use.</summary>
[Trait("Tier", "Slow")]
public sealed class HostConnectionTests(SandboxFixture sandbox, HostConnectionTests.Machine machine)
    : IClassFixture<SandboxFixture>, IClassFixture<HostConnectionTests.Machine>
{
    [SshHostsFact]
    public async Task Steps_OfOneSession_LogInOnce_AndAnotherSessionByItself()
    {
        var before = machine.Logins();
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        foreach (var text in new[] { "one", "two", "three" })
            (await Run(executor, session, "echo", text)).StdoutTail.ShouldBe(text + "\n");
        (machine.Logins() - before).ShouldBe(1);

        await Run(executor, sandbox.NewWorkFolder(), "true");

        (machine.Logins() - before).ShouldBe(2);
    }

    [SshHostsFact]
    public async Task Connection_ThatIsKept_HasNoKeyAnyMore_AndEndsWithItsSession()
    {
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        await Run(executor, session, "true");

        var client = Clients(session).ShouldHaveSingleItem();
        Directory.GetFileSystemEntries($"/proc/{client}/root/run/cavra/credentials").ShouldBeEmpty();
        await executor.ReleaseSessionResourcesAsync(session);

        Clients(session).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Connection_ThatNobodyUses_EndsAfterAWhile()
    {
        var clock = new FiredClock();
        var executor = sandbox.Executor(time: clock);
        var session = sandbox.NewWorkFolder();
        await Run(executor, session, "true");
        var client = Clients(session).ShouldHaveSingleItem();

        clock.Fire();

        using var watch = ProcessFdHandle.OpenIfExists(client);
        (watch?.WaitForExit(HostStep.Limit) ?? true).ShouldBeTrue();
    }

    [SshHostsFact]
    public async Task Step_WithAnotherKey_DoesNotUseTheConnectionOfTheFirst()
    {
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        await Run(executor, session, "true");
        var other = HostStep.Of([machine.Planned], ["true"], session, "no key at all\n"u8.ToArray());

        var end = await executor.RunStepAsync(other, new RecordingObserver(), CancellationToken.None).WaitAsync(HostStep.Limit);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
    }

    [SshHostsFact]
    public async Task B05_AssignmentRevokedDuringAStep_NoFurtherHostIsBegun()
    {
        using var stop = new CancellationTokenSource();
        var asked = 0;
        var observer = new RecordingObserver { OnLease = () => ++asked == 1 ? Task.CompletedTask : stop.CancelAsync() };
        var step = HostStep.Of([machine.Planned, machine.Planned with { Name = "next" }], ["echo", "ran"], sandbox.NewWorkFolder(), machine.Key);

        var end = await sandbox.Executor().RunStepAsync(step, observer, stop.Token).WaitAsync(HostStep.Limit);

        (end.Reason, asked, observer.Text("stdout")).ShouldBe((StepReason.Cancelled, 2, "ran\n"), end.Detail);
    }

    /// <summary>Simulates a worker whose channel is down: the worker stops reading output that it cannot forward.</summary>
    [SshHostsFact]
    public async Task Output_ThatIsReadAfterItsCommandHasEnded_ComesWhole()
    {
        const int length = 1_500_000;
        var over = Path.Combine(machine.Hosts["reached"].Root, "tmp", "over-" + Guid.NewGuid().ToString("N"));
        var script = $"head -c {length} /dev/zero | tr '\0' x; touch /tmp/{Path.GetFileName(over)}";
        var observer = new RecordingObserver
        {
            OnOutput = (chunk, cancellationToken) => chunk.Type == "stdout" ? new ValueTask(Appears(over, cancellationToken)) : default,
        };
        var step = HostStep.Of([machine.Planned], ["sh", "-c", script], sandbox.NewWorkFolder(), machine.Key);

        var end = await sandbox.Executor(time: new HastyClock()).RunStepAsync(step, observer, CancellationToken.None).WaitAsync(HostStep.Limit);

        (end.Outcome, observer.Text("stdout").Length).ShouldBe((StepOutcome.Succeeded, length), end.Detail);
    }

    [SshHostsFact]
    public async Task Host_ThatStartedAnewBetweenTwoSteps_IsConnectedAnew()
    {
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        await Run(executor, session, "true");
        await machine.Hosts.Kill("reached");
        await machine.Hosts.Restart("reached");

        (await Run(executor, session, "echo", "again")).StdoutTail.ShouldBe("again\n");
    }

    [SshHostsFact]
    public async Task StoppedStep_WhoseHostDoesNotAnswer_HasNotRun()
    {
        // Listen on this machine's address in the hosts' network.
        var gateway = machine.Planned.Address[..(machine.Planned.Address.LastIndexOf('.') + 1)] + "1";
        using var silent = new TcpListener(IPAddress.Parse(gateway), 0);
        silent.Start();
        var host = machine.Planned with { Address = gateway, Port = ((IPEndPoint)silent.LocalEndpoint).Port };
        using var stop = new CancellationTokenSource();
        var step = HostStep.Of([host], ["true"], sandbox.NewWorkFolder(), machine.Key);
        var running = sandbox.Executor().RunStepAsync(step, new RecordingObserver(), stop.Token);
        using var asked = await silent.AcceptTcpClientAsync(CancellationToken.None).AsTask().WaitAsync(HostStep.Limit);

        await stop.CancelAsync();

        var end = await running.WaitAsync(HostStep.Limit);
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Cancelled), end.Detail);
    }

    private async Task<StepExecutionResult> Run(SandboxStepExecutor executor, string session, params string[] argv)
    {
        var observer = new RecordingObserver();
        var step = HostStep.Of([machine.Planned], [.. argv], session, machine.Key);
        var end = await executor.RunStepAsync(step, observer, CancellationToken.None).WaitAsync(HostStep.Limit);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        return end with { StdoutTail = observer.Text("stdout") };
    }

    private static Task Appears(string file, CancellationToken cancellationToken) =>
        new Poller(HostStep.Limit, TimeSpan.FromMilliseconds(5)).UntilAsync(() =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return File.Exists(file);
        }, $"{file} to exist");

    /// <summary>Returns the process IDs of the SSH clients that belong to a session, identified by its mounted work folder.</summary>
    private static int[] Clients(string session)
    {
        var folder = LinuxFileStatus.FromPath(session);
        var numbers = Directory.GetDirectories("/proc").Select(Path.GetFileName).Where(name => int.TryParse(name, out _));
        return [.. numbers.Select(name => int.Parse(name!)).Where(IsClient).Where(pid => IsSame(Facts($"/proc/{pid}/root/work"), folder))];
    }

    private static bool IsSame(LinuxFileStatus? one, LinuxFileStatus other) =>
        one is { } seen && (seen.Device, seen.Inode) == (other.Device, other.Inode);

    private static bool IsClient(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").StartsWith("ssh\0-F\0", StringComparison.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static LinuxFileStatus? Facts(string path)
    {
        try
        {
            return LinuxFileStatus.FromPath(path);
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }

    /// <summary>A real-time clock that fires timers shorter than five seconds immediately.</summary>
    private sealed class HastyClock : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero && dueTime < TimeSpan.FromSeconds(5) ? TimeSpan.Zero : dueTime, period);
    }

    /// <summary>Provides the single SSH host that these tests use.</summary>
    public sealed class Machine : IAsyncLifetime
    {
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        internal PlannedHost Planned => HostStep.Planned(Hosts["reached"]);

        internal byte[] Key => File.ReadAllBytes(Hosts.KeyFile);

        internal int Logins() =>
            File.ReadLines(Hosts["reached"].Root + "/var/log/auth.log").Count(line => line.Contains("Accepted publickey", StringComparison.Ordinal));

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is null)
                _hosts = await SshHosts.Start(new SshHostSetup("reached"));
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
