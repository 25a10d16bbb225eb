using System.Diagnostics;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

/// <summary>Runs the worker as a separate process, as in production, against the real protocol of the worker port.</summary>
[Trait("Tier", "Slow")]
public sealed class WorkerProcessTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-worker-").FullName;
    private readonly List<Process> _processes = [];
    private WorkerCertificateAuthority _authority = null!;
    private StandIn _orchestrator = new();
    private KestrelStandIn? _server;
    private string _address = "";

    public async ValueTask InitializeAsync()
    {
        _authority = TestAuthority.LoadOrCreate(new DataDirectory(Path.Combine(_folder, "installation")), TimeProvider.System);
        _authority.EnrollWorker(Path.Combine(_folder, "keys"), "worker-1", WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow);
        _server = await KestrelStandIn.Start(_orchestrator, _authority, batch: true);
        _address = _server.Address.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await GoAway();
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Killed_WhileAStepRuns_LeavesNoProcessAndReportsUnknown()
    {
        var worker = StartWorker();
        var marker = "97" + Random.Shared.Next(100_000, 999_999).ToString(System.Globalization.CultureInfo.InvariantCulture);
        var assignment = StandIn.Assignment(
            1,
            StandIn.Step(1, $"echo run >>note; (setsid sleep {marker} &); sleep {marker}"),
            StandIn.Step(2, "cat note")
        );
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepStartedFrame>();
        await AwaitCommandLines(marker, some: true);
        worker.Kill();
        await worker.WaitForExitAsync();
        await AwaitCommandLines(marker, some: false);

        await StartOver();
        StartWorker();
        var result = await _orchestrator.Next<StepResultFrame>();
        (result.Status, result.Reason, result.ProcessesStopped).ShouldBe((StepOutcome.Unknown, StepReason.WorkerLost, true));
        await _orchestrator.Send(StandIn.Command(assignment, 2));
        (await _orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("run\n");
    }

    [Fact]
    public async Task B09_Terminated_FinishesUnregistersAndExitsWithZero()
    {
        var worker = StartWorker();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "while [ ! -e go ]; do sleep 0.05; done; echo finished"));
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepStartedFrame>();
        Signal(worker, "TERM");
        await File.WriteAllTextAsync(Path.Combine(_folder, "data", "work", "asg-1-1", "go"), "");
        (await _orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("finished\n");
        await _orchestrator.Send(StandIn.Cancel(assignment, "completed"));
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        worker.ExitCode.ShouldBe(0);
        _orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    /// <summary>Restarting a worker must not block on a session that is waiting for approval.</summary>
    [Fact]
    public async Task B09_TerminatedWhileItsSessionWaitsForAPerson_StopsAndTheNextGoesOnInTheSameFolder()
    {
        var worker = StartWorker();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "echo kept >note"), StandIn.Step(2, "cat note"));
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepResultFrame>();
        _orchestrator.LetsGo = true;
        Signal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        worker.ExitCode.ShouldBe(0);

        await StartOver();
        StartWorker();
        await _orchestrator.Send(StandIn.Command(assignment, 2));
        (await _orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    /// <summary>
    /// The step was approved while the worker was stopped. The session requests any worker and is assigned to the same one again.
    /// </summary>
    [Fact]
    public async Task SessionLeftWhileTheWorkerWasStopped_ComesBack_AndFindsItsFiles()
    {
        var worker = StartWorker();
        var former = StandIn.Assignment(1, StandIn.Step(1, "echo kept >note"), StandIn.Step(2, "cat note"));
        await _orchestrator.Assign(former);
        await _orchestrator.Send(StandIn.Command(former, 1));
        await _orchestrator.Next<StepResultFrame>();
        _orchestrator.LetsGo = true;
        Signal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);

        await StartOver();
        _orchestrator.Revoked = [former.AssignmentId];
        StartWorker();
        using var limit = new CancellationTokenSource(StandIn.Generous);
        var load = 1;
        while (load > 0)
            load = (await _orchestrator.Heartbeats.Reader.ReadAsync(limit.Token)).CurrentLoad;
        var present = former with { AssignmentId = AssignmentId.ForSession(former.SessionId, 2), Attempt = 2 };
        await _orchestrator.Assign(present);
        await _orchestrator.Send(StandIn.Command(present, 2));
        (await _orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    [Fact]
    public async Task TerminatedTwice_StopsAtOnce()
    {
        var worker = StartWorker();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "sleep 60"));
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepStartedFrame>();
        Signal(worker, "TERM");
        using var limit = new CancellationTokenSource(StandIn.Generous);
        while (!_orchestrator.Drained)
            await _orchestrator.Heartbeats.Reader.ReadAsync(limit.Token);
        Signal(worker, "TERM");
        await worker.WaitForExitAsync(limit.Token);
        worker.ExitCode.ShouldBe(0);
        _orchestrator.All.OfType<StepResultFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task Terminated_WhileTheOrchestratorIsAway_Ends()
    {
        var worker = StartWorker();
        await _orchestrator.Connected();
        await GoAway();
        Signal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        worker.ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Terminated_WhileTheOrchestratorIsAwayAndAStepRuns_EndsAfterTheStepAndReportsItLater()
    {
        var worker = StartWorker();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "while [ ! -e go ]; do sleep 0.05; done; echo finished"));
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepStartedFrame>();
        await GoAway();
        Signal(worker, "TERM");
        await File.WriteAllTextAsync(Path.Combine(_folder, "data", "work", "asg-1-1", "go"), "");
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        await StartOver();
        StartWorker();
        (await _orchestrator.Next<StepResultFrame>()).Stdout.ShouldBe("finished\n");
    }

    [Theory]
    [InlineData("INT")]
    [InlineData("TERM")]
    public async Task Ended_WhileItTriesItsFirstSandbox_LeavesNoProcess(string signal)
    {
        var label = SandboxInfrastructure.GetSandboxLabel(Path.Combine(_folder, "data"));
        var worker = StartWorker();
        // The trial folder is created immediately before the first sandbox starts. That sandbox runs for less than a second.
        var poller = new Poller(StandIn.Generous, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() => Directory.Exists(Path.Combine(_folder, "data", "sandbox", "trial")));
        Signal(worker, signal);
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        Process.GetProcesses().Where(process => Mentions(process.Id, label)).ShouldBeEmpty();
    }

    /// <summary>If a user presses Ctrl+C during startup, the worker must clean up everything that it has created so far.</summary>
    [Theory]
    [InlineData("INT", StartedSoFar.Journal)]
    [InlineData("TERM", StartedSoFar.Configuration)]
    [InlineData("INT", StartedSoFar.ControlGroup)]
    [InlineData("TERM", StartedSoFar.ControlGroup)]
    [InlineData("INT", StartedSoFar.Sandbox)]
    [InlineData("TERM", StartedSoFar.Sandbox)]
    [InlineData("INT", StartedSoFar.Connection)]
    public async Task Ended_AtAnyMomentOfItsStart_LeavesNothing(string signal, StartedSoFar moment)
    {
        var worker = StartWorker();
        var poller = new Poller(StandIn.Generous, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() => HasCome(moment, worker.Id), $"startup to reach {moment}");

        Signal(worker, signal);

        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        worker.ExitCode.ShouldBe(0);
        Left(worker.Id).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("INT")]
    [InlineData("TERM")]
    public async Task EndedTwice_WhileAStepRuns_LeavesNothing(string signal)
    {
        var worker = StartWorker();
        var assignment = StandIn.Assignment(1, StandIn.Step(1, "(setsid sleep 60 &); sleep 60"));
        await _orchestrator.Assign(assignment);
        await _orchestrator.Send(StandIn.Command(assignment, 1));
        await _orchestrator.Next<StepStartedFrame>();
        Signal(worker, signal);
        using var limit = new CancellationTokenSource(StandIn.Generous);
        while (!_orchestrator.Drained)
            await _orchestrator.Heartbeats.Reader.ReadAsync(limit.Token);

        Signal(worker, signal);

        await worker.WaitForExitAsync(limit.Token);
        Left(worker.Id).ShouldBeEmpty();
    }

    [Fact]
    public async Task Check_ThatIsInterrupted_LeavesNothing()
    {
        var temporary = Directory.CreateDirectory(Path.Combine(_folder, "temporary")).FullName;
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--check"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        start.Environment["TMPDIR"] = temporary;
        var check = Process.Start(start)!;
        _processes.Add(check);
        using var limit = new CancellationTokenSource(StandIn.Generous);
        var poller = new Poller(StandIn.Generous, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() =>
            Directory.GetDirectories(temporary, "cavra-check-*") is [var folder] && Directory.Exists(folder + "/sandbox/trial"));

        Signal(check, "INT");

        await check.WaitForExitAsync(limit.Token);
        Directory.GetDirectories(temporary, "cavra-check-*").ShouldBeEmpty();
        Left(check.Id).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("the certificate", "--name", "worker-2")]
    [InlineData("does not exist. Enroll the worker", "--key", "/no/such/key")]
    [InlineData("unknown option", "--what", "ever")]
    public async Task Start_ThatCannotWork_SaysWhatToDo(string expected, params string[] arguments)
    {
        var worker = StartWorker(arguments);
        var said = await worker.StandardError.ReadToEndAsync().WaitAsync(StandIn.Generous);
        await worker.WaitForExitAsync().WaitAsync(StandIn.Generous);
        worker.ExitCode.ShouldBe(2);
        said.ShouldContain(expected);
    }

    /// <summary>The stages of worker startup, in order.</summary>
    public enum StartedSoFar
    {
        /// <summary>The data folder exists.</summary>
        Journal,

        /// <summary>The sandbox's copy of /etc exists.</summary>
        Configuration,

        /// <summary>The control groups exist, if the machine supports them.</summary>
        ControlGroup,

        /// <summary>A sandbox process is running.</summary>
        Sandbox,

        /// <summary>The worker has registered with the orchestrator.</summary>
        Connection,
    }

    private bool HasCome(StartedSoFar moment, int worker) => moment switch
    {
        StartedSoFar.Journal => Directory.Exists(Path.Combine(_folder, "data")),
        StartedSoFar.Configuration => File.Exists(Path.Combine(_folder, "data", "sandbox", "etc", "hosts")),
        // Without cgroups, fall through to the sandbox stage. Check the configuration first, because the cgroup search scans the whole
        // machine.
        StartedSoFar.ControlGroup => HasCome(StartedSoFar.Configuration, worker)
            && (ControlGroups(worker).Any() || HasCome(StartedSoFar.Sandbox, worker)),
        StartedSoFar.Sandbox => HasCome(StartedSoFar.Configuration, worker) && (Sandboxes().Any() || HasCome(StartedSoFar.Connection, worker)),
        _ => _orchestrator.Registrations > 0,
    };

    /// <summary>Returns the processes, control groups and mounts that remain after a worker has exited.</summary>
    private IEnumerable<string> Left(int worker)
    {
        var mounts = File.ReadLines("/proc/self/mountinfo").Where(line => line.Contains(_folder, StringComparison.Ordinal));
        return [.. Sandboxes(), .. ControlGroups(worker), .. mounts];
    }

    private IEnumerable<string> Sandboxes()
    {
        var label = SandboxInfrastructure.GetSandboxLabel(Path.Combine(_folder, "data"));
        return Process.GetProcesses().Where(process => Mentions(process.Id, label)).Select(process => $"process {process.Id}");
    }

    private static IEnumerable<string> ControlGroups(int worker)
    {
        var all = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = FileAttributes.None };
        return Directory.EnumerateDirectories("/sys/fs/cgroup", $"cavra-{worker}-*", all);
    }

    private async Task GoAway()
    {
        if (_server is not null) await _server.DisposeAsync();
        _server = null;
    }

    private async Task StartOver()
    {
        await GoAway();
        _orchestrator = new StandIn();
        _server = await KestrelStandIn.Start(_orchestrator, _authority, batch: true);
        _address = _server.Address.ToString();
    }

    private Process StartWorker(params string[] arguments)
    {
        var keys = Path.Combine(_folder, "keys");
        var start = new ProcessStartInfo(
            Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet",
            [
                Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--name", "worker-1", "--api", _address,
                "--cert", keys + "/worker.crt", "--key", keys + "/worker.key", "--ca", keys + "/ca.crt", "--data", _folder + "/data",
                "--capabilities", "shell", "--log", _folder + "/worker.log", .. arguments,
            ])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            WorkingDirectory = _folder,
            UseShellExecute = false,
        };
        var process = Process.Start(start)!;
        _processes.Add(process);
        return process;
    }

    private static void Signal(Process process, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{process.Id}"]);
        kill.WaitForExit();
    }

    private static async Task AwaitCommandLines(string marker, bool some)
    {
        var poller = new Poller(StandIn.Generous, TimeSpan.FromMilliseconds(20));
        // The script's own command line contains the marker before the script runs, so wait for the `sleep` process itself.
        var wanted = some ? "sleep\0" + marker : marker;
        await poller.UntilAsync(
            () => Process.GetProcesses().Any(process => Mentions(process.Id, wanted)) == some, $"{(some ? "a" : "no")} process with {marker}");
    }

    private static bool Mentions(int pid, string marker)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Contains(marker, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
