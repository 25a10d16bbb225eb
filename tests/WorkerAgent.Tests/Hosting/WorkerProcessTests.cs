using System.Diagnostics;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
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
    private OrchestratorStandIn _orchestrator = new();
    private WorkerPortStandIn? _server;
    private string _address = "";

    public async ValueTask InitializeAsync()
    {
        TestPrerequisites.RequireSandbox();
        _authority = TestCertificateAuthority.LoadOrCreate(new DataDirectory(Path.Combine(_folder, "installation")), TimeProvider.System);
        _authority.EnrollWorker(Path.Combine(_folder, "keys"), "worker-1", WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow);
        _server = await WorkerPortStandIn.StartAsync(_orchestrator, _authority, useBatchProtocol: true);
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

        await StopOrchestratorAsync();
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Sigkill_DuringStep_ReportsUnknownAfterRestart()
    {
        var worker = StartWorker();
        var marker = "97" + Random.Shared.Next(100_000, 999_999).ToString(System.Globalization.CultureInfo.InvariantCulture);
        var assignment = OrchestratorStandIn.CreateAssignment(
            1,
            OrchestratorStandIn.CreateStep(1, $"echo run >>note; (setsid sleep {marker} &); sleep {marker}"),
            OrchestratorStandIn.CreateStep(2, "cat note")
        );
        await _orchestrator.AssignSessionAsync(assignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await _orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await WaitForMarkedProcessesAsync(marker, shouldExist: true);
        worker.Kill();
        await worker.WaitForExitAsync();
        await WaitForMarkedProcessesAsync(marker, shouldExist: false);

        await RestartOrchestratorAsync();
        StartWorker();
        var result = await _orchestrator.WaitForFrameAsync<StepResultFrame>();
        (result.Status, result.Reason, result.ProcessesStopped).ShouldBe((StepOutcome.Unknown, StepReason.WorkerLost, true));
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        (await _orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("run\n");
    }

    [Fact]
    public async Task B09_Sigterm_DuringStep_DrainsAndExitsWithZero()
    {
        var worker = StartWorker();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "while [ ! -e go ]; do sleep 0.05; done; echo finished"));
        await _orchestrator.AssignSessionAsync(assignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await _orchestrator.WaitForFrameAsync<StepStartedFrame>();
        SendSignal(worker, "TERM");
        await File.WriteAllTextAsync(Path.Combine(_folder, "data", "work", "asg-1-1", "go"), "");
        (await _orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("finished\n");
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCancelFrame(assignment, "completed"));
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(0);
        _orchestrator.Unregistered.Task.IsCompleted.ShouldBeTrue();
    }

    /// <summary>Restarting a worker must not block on a session that is waiting for approval.</summary>
    [Fact]
    public async Task B09_Sigterm_SessionAwaitsApproval_SessionResumesAfterRestart()
    {
        var worker = StartWorker();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo kept >note"), OrchestratorStandIn.CreateStep(2, "cat note"));
        await _orchestrator.AssignSessionAsync(assignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await _orchestrator.WaitForFrameAsync<StepResultFrame>();
        _orchestrator.AllowsEarlyUnregister = true;
        SendSignal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(0);

        await RestartOrchestratorAsync();
        StartWorker();
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 2));
        (await _orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    /// <summary>
    /// The step was approved while the worker was stopped. The session requests any worker and is assigned to the same one again.
    /// </summary>
    [Fact]
    public async Task Session_ReassignedAfterWorkerRestart_KeepsItsFiles()
    {
        var worker = StartWorker();
        var oldAssignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "echo kept >note"), OrchestratorStandIn.CreateStep(2, "cat note"));
        await _orchestrator.AssignSessionAsync(oldAssignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(oldAssignment, 1));
        await _orchestrator.WaitForFrameAsync<StepResultFrame>();
        _orchestrator.AllowsEarlyUnregister = true;
        SendSignal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);

        await RestartOrchestratorAsync();
        _orchestrator.RevokedAssignments = [oldAssignment.AssignmentId];
        StartWorker();
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        var load = 1;
        while (load > 0)
            load = (await _orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token)).CurrentLoad;
        var newAssignment = oldAssignment with { AssignmentId = AssignmentId.ForSession(oldAssignment.SessionId, 2), Attempt = 2 };
        await _orchestrator.AssignSessionAsync(newAssignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(newAssignment, 2));
        (await _orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("kept\n");
    }

    [Fact]
    [CoveredBy("WorkerProcessTests.Sigterm_OrchestratorUnreachableDuringStep_ReportsAfterRestart")]
    public async Task Sigterm_OrchestratorUnreachable_Exits()
    {
        var worker = StartWorker();
        await _orchestrator.WaitForConnectionAsync();
        await StopOrchestratorAsync();
        SendSignal(worker, "TERM");
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Sigterm_OrchestratorUnreachableDuringStep_ReportsAfterRestart()
    {
        var worker = StartWorker();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "while [ ! -e go ]; do sleep 0.05; done; echo finished"));
        await _orchestrator.AssignSessionAsync(assignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await _orchestrator.WaitForFrameAsync<StepStartedFrame>();
        await StopOrchestratorAsync();
        SendSignal(worker, "TERM");
        await File.WriteAllTextAsync(Path.Combine(_folder, "data", "work", "asg-1-1", "go"), "");
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(0);
        await RestartOrchestratorAsync();
        StartWorker();
        (await _orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("finished\n");
    }

    [Theory]
    [InlineData("INT")]
    [NightlyData("TERM")]
    public async Task Signal_DuringSandboxSelfTest_LeavesNoProcesses(string signal)
    {
        var label = SandboxInfrastructure.GetSandboxLabel(Path.Combine(_folder, "data"));
        var worker = StartWorker();
        // The trial folder is created immediately before the first sandbox starts. That sandbox runs for less than a second.
        var poller = new Poller(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() => Directory.Exists(Path.Combine(_folder, "data", "sandbox", "trial")));
        SendSignal(worker, signal);
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        Process.GetProcesses().Where(process => CommandLineContains(process.Id, label)).ShouldBeEmpty();
    }

    /// <summary>If a user presses Ctrl+C during startup, the worker must clean up everything that it has created so far.</summary>
    [Theory]
    [InlineData("INT", WorkerStartupStage.Journal)]
    [InlineData("TERM", WorkerStartupStage.Configuration)]
    [InlineData("INT", WorkerStartupStage.ControlGroup)]
    [NightlyData("TERM", WorkerStartupStage.ControlGroup)]
    [NightlyData("INT", WorkerStartupStage.Sandbox)]
    [InlineData("TERM", WorkerStartupStage.Sandbox)]
    [InlineData("INT", WorkerStartupStage.Connection)]
    public async Task Signal_AtAnyStartupStage_LeaksNoResources(string signal, WorkerStartupStage stage)
    {
        var worker = StartWorker();
        var poller = new Poller(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() => HasReachedStage(stage, worker.Id), $"startup to reach {stage}");

        SendSignal(worker, signal);

        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(0);
        FindLeakedResources(worker.Id).ShouldBeEmpty();
    }

    [Theory]
    [NightlyData("INT")]
    [InlineData("TERM")]
    public async Task Signal_SentTwiceDuringStep_LeaksNoResources(string signal)
    {
        var worker = StartWorker();
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "(setsid sleep 60 &); sleep 60"));
        await _orchestrator.AssignSessionAsync(assignment);
        await _orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));
        await _orchestrator.WaitForFrameAsync<StepStartedFrame>();
        SendSignal(worker, signal);
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        while (!_orchestrator.IsDrainRequested)
            await _orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token);

        SendSignal(worker, signal);

        await worker.WaitForExitAsync(timeout.Token);
        worker.ExitCode.ShouldBe(0);
        FindLeakedResources(worker.Id).ShouldBeEmpty();
        _orchestrator.ReceivedFrames.OfType<StepResultFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task CheckOption_Interrupted_LeaksNoResources()
    {
        var tempFolder = Directory.CreateDirectory(Path.Combine(_folder, "temporary")).FullName;
        var startInfo = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--check"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        startInfo.Environment["TMPDIR"] = tempFolder;
        var check = Process.Start(startInfo)!;
        _processes.Add(check);
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        var poller = new Poller(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(1));
        await poller.UntilAsync(() =>
            Directory.GetDirectories(tempFolder, "cavra-check-*") is [var folder] && Directory.Exists(folder + "/sandbox/trial"));

        SendSignal(check, "INT");

        await check.WaitForExitAsync(timeout.Token);
        Directory.GetDirectories(tempFolder, "cavra-check-*").ShouldBeEmpty();
        FindLeakedResources(check.Id).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("the certificate", "--name", "worker-2")]
    [InlineData("does not exist. Enroll the worker", "--key", "/no/such/key")]
    [InlineData("unknown option", "--what", "ever")]
    public async Task Start_InvalidArguments_ExitsWithActionableError(string expected, params string[] arguments)
    {
        var worker = StartWorker(arguments);
        var error = await worker.StandardError.ReadToEndAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        await worker.WaitForExitAsync().WaitAsync(OrchestratorStandIn.WaitTimeout);
        worker.ExitCode.ShouldBe(2);
        error.ShouldContain(expected);
    }

    /// <summary>The stages of worker startup, in order.</summary>
    public enum WorkerStartupStage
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

    private bool HasReachedStage(WorkerStartupStage stage, int workerPid) => stage switch
    {
        WorkerStartupStage.Journal => Directory.Exists(Path.Combine(_folder, "data")),
        WorkerStartupStage.Configuration => File.Exists(Path.Combine(_folder, "data", "sandbox", "etc", "hosts")),
        // Without cgroups, fall through to the sandbox stage. Check the configuration first, because the cgroup search scans the whole
        // machine.
        WorkerStartupStage.ControlGroup => HasReachedStage(WorkerStartupStage.Configuration, workerPid)
            && (FindControlGroups(workerPid).Any() || HasReachedStage(WorkerStartupStage.Sandbox, workerPid)),
        WorkerStartupStage.Sandbox => HasReachedStage(WorkerStartupStage.Configuration, workerPid)
            && (FindSandboxProcesses().Any() || HasReachedStage(WorkerStartupStage.Connection, workerPid)),
        _ => _orchestrator.RegistrationCount > 0,
    };

    /// <summary>Returns the processes, control groups and mounts that remain after a worker has exited.</summary>
    private IEnumerable<string> FindLeakedResources(int workerPid)
    {
        var mounts = File.ReadLines("/proc/self/mountinfo").Where(line => line.Contains(_folder, StringComparison.Ordinal));
        return [.. FindSandboxProcesses(), .. FindControlGroups(workerPid), .. mounts];
    }

    private IEnumerable<string> FindSandboxProcesses()
    {
        var label = SandboxInfrastructure.GetSandboxLabel(Path.Combine(_folder, "data"));
        return Process.GetProcesses().Where(process => CommandLineContains(process.Id, label)).Select(process => $"process {process.Id}");
    }

    private static IEnumerable<string> FindControlGroups(int workerPid)
    {
        var options = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = FileAttributes.None };
        return Directory.EnumerateDirectories("/sys/fs/cgroup", $"cavra-{workerPid}-*", options);
    }

    private async Task StopOrchestratorAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _server = null;
    }

    private async Task RestartOrchestratorAsync()
    {
        await StopOrchestratorAsync();
        _orchestrator = new OrchestratorStandIn();
        _server = await WorkerPortStandIn.StartAsync(_orchestrator, _authority, useBatchProtocol: true);
        _address = _server.Address.ToString();
    }

    private Process StartWorker(params string[] arguments)
    {
        var keyFolder = Path.Combine(_folder, "keys");
        var startInfo = new ProcessStartInfo(
            Environment.ProcessPath is { } dotnetPath && Path.GetFileNameWithoutExtension(dotnetPath) == "dotnet" ? dotnetPath : "dotnet",
            [
                Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll"), "--name", "worker-1", "--api", _address,
                "--cert", keyFolder + "/worker.crt", "--key", keyFolder + "/worker.key", "--ca", keyFolder + "/ca.crt", "--data", _folder + "/data",
                "--capabilities", "shell", "--log", _folder + "/worker.log", .. arguments,
            ])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            WorkingDirectory = _folder,
            UseShellExecute = false,
        };
        var process = Process.Start(startInfo)!;
        _processes.Add(process);
        return process;
    }

    private static void SendSignal(Process process, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{process.Id}"]);
        kill.WaitForExit();
    }

    private static async Task WaitForMarkedProcessesAsync(string marker, bool shouldExist)
    {
        var poller = new Poller(OrchestratorStandIn.WaitTimeout, TimeSpan.FromMilliseconds(20));
        // The script's own command line contains the marker before the script runs, so wait for the `sleep` process itself.
        var searchText = shouldExist ? "sleep\0" + marker : marker;
        await poller.UntilAsync(
            () => Process.GetProcesses().Any(process => CommandLineContains(process.Id, searchText)) == shouldExist, $"{(shouldExist ? "a" : "no")} process with {marker}");
    }

    private static bool CommandLineContains(int pid, string marker)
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
