using System.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>Tests that interrupting <c>cavra up</c> during startup stops everything that it has started.</summary>
public sealed class InterruptedStartTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-up-").FullName;

    /// <summary>The stages of startup, in order.</summary>
    public enum UpStartupStage
    {
        /// <summary>The private PostgreSQL server has started.</summary>
        Database,

        /// <summary>The API server's built-in engine is probing its sandbox.</summary>
        Engine,

        /// <summary>The first worker's data folder exists.</summary>
        Worker,

        /// <summary>The first worker is probing its sandbox.</summary>
        WorkerSandbox,
    }

    private DataDirectory Data => DataDirectory.FromConfiguredPath(null, _folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(UpStartupStage.Database, "INT")]
    [NightlyData(UpStartupStage.Engine, "TERM")]
    [NightlyData(UpStartupStage.Worker, "INT")]
    [NightlyData(UpStartupStage.WorkerSandbox, "TERM")]
    public async Task Up_InterruptedDuringStartup_LeavesNothingRunning(UpStartupStage stage, string signal)
    {
        // The PostgreSQL user needs permission to traverse the directory.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = StartCli();
        using var timeout = new CancellationTokenSource(WaitTimeout);
        await new Poller(WaitTimeout, TimeSpan.FromMilliseconds(2)).UntilAsync(() =>
        {
            if (HasReachedStage(stage)) return true;
            up.HasExited.ShouldBeFalse();
            return false;
        }, $"startup to reach {stage}");

        RunningInstallation.SendSignal(up, signal);

        await up.WaitForExitAsync(timeout.Token);
        FindLeftovers().ShouldBeEmpty();
        File.Exists(Data.PidsFilePath).ShouldBeFalse();
    }

    [Fact]
    public async Task Down_UpKilledDuringDatabaseStartup_LeavesNothingRunning()
    {
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = StartCli();
        using var timeout = new CancellationTokenSource(WaitTimeout);
        await new Poller(WaitTimeout, TimeSpan.FromMilliseconds(2)).UntilAsync(() => HasReachedStage(UpStartupStage.Database));
        RunningInstallation.SendSignal(up, "KILL");
        await up.WaitForExitAsync(timeout.Token);

        using var down = StartCli("down");
        await down.WaitForExitAsync(timeout.Token);

        down.ExitCode.ShouldBe(0);
        FindLeftovers().ShouldBeEmpty();
    }

    [Fact]
    public async Task Up_InterruptedDuringStep_LeavesNothingRunning()
    {
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = StartCli();
        using var timeout = new CancellationTokenSource(WaitTimeout);
        DevFile? dev = null;
        await new Poller(WaitTimeout, TimeSpan.FromMilliseconds(50)).UntilAsync(() => (dev = DevFile.Read(Data.DevFilePath)) is not null);
        using var client = new RetryingSessionClient(name => CreateHttpClient(dev!, name));
        await client.PutRunbookAsync("rb-system-long", """
            runbook_id: rb-system-long
            title: A step that takes its time
            owner: sre
            environments: [dev]
            steps:
              - {name: wait, command: ["/bin/sh", "-c", "(setsid sleep 600 &); sleep 600"], confidence_score: 0.99}
            """);
        await client.WaitForEventAsync(await client.StartSessionAsync("INC-1", "rb-system-long", "dev-flex"), "execution.step.started");

        RunningInstallation.SendSignal(up, "INT");

        await up.WaitForExitAsync(timeout.Token);
        FindLeftovers().ShouldBeEmpty();
    }

    private static HttpClient CreateHttpClient(DevFile dev, string user)
    {
        var http = new HttpClient { BaseAddress = new Uri(dev.Api) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", dev.Tokens[user]);
        return http;
    }

    private bool HasReachedStage(UpStartupStage stage) => stage switch
    {
        UpStartupStage.Database => Directory.Exists(_folder) && Directory.EnumerateFiles(_folder, "postmaster.pid", RecursiveEnumeration).Any(),
        UpStartupStage.Engine => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("in-process"), "data", "sandbox", "trial")),
        UpStartupStage.Worker => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("local-1"), "data")),
        _ => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("local-1"), "data", "sandbox", "trial")),
    };

    private static EnumerationOptions RecursiveEnumeration =>
        new() { RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = FileAttributes.None };

    /// <summary>Returns leftover resources: processes that reference the folder or its sandboxes, control groups and mounts.</summary>
    private IEnumerable<string> FindLeftovers()
    {
        string[] workers = ["in-process", "local-1"];
        string[] labels = [_folder, .. workers.Select(id => SandboxInfrastructure.GetSandboxLabel(Path.Combine(Data.GetWorkerDirectory(id), "data")))];
        var groups = labels[1..].Select(label => $"cavra-*-{label[^8..]}");
        return
        [
            .. Directory
                .GetDirectories("/proc")
                .Select(ReadCommandLine)
                .Where(line => labels.Any(label => line.Contains(label, StringComparison.Ordinal))),
            .. groups.SelectMany(pattern => Directory.EnumerateDirectories("/sys/fs/cgroup", pattern, RecursiveEnumeration)),
            .. File.ReadLines("/proc/self/mountinfo").Where(line => line.Contains(_folder, StringComparison.Ordinal)),
        ];
    }

    private static string ReadCommandLine(string procDirectory)
    {
        try
        {
            return File.ReadAllText(procDirectory + "/cmdline").Replace('\0', ' ');
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private Process StartCli(string verb = "up")
    {
        TestPrerequisites.RequireSandbox();
        var cli = Path.Combine(AppContext.BaseDirectory, "..", "..", "Cli", new DirectoryInfo(AppContext.BaseDirectory).Name, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >up.out 2>&1 </dev/null", "sh", "dotnet", Path.GetFullPath(cli), verb])
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
        };
        start.Environment["CAVRA_API_PORT"] = "0";
        start.Environment["CAVRA_AGENT_PORT"] = "0";
        start.Environment["CAVRA_WORKERS"] = "1";
        start.Environment["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath;
        start.Environment["CAVRA_HOME"] = WorkingCopy.Root;
        start.Environment.Remove("CAVRA_DATA");
        return Process.Start(start)!;
    }
}
