using System.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>Tests that interrupting <c>cavra up</c> during startup stops everything that it has started.</summary>
public sealed class InterruptedStartTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-up-").FullName;

    /// <summary>The stages of startup, in order.</summary>
    public enum Moment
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
    [InlineData(Moment.Database, "INT")]
    [InlineData(Moment.Engine, "TERM")]
    [InlineData(Moment.Worker, "INT")]
    [InlineData(Moment.WorkerSandbox, "TERM")]
    public async Task Up_InterruptedAtAnyMomentOfItsStart_LeavesNothing(Moment moment, string signal)
    {
        // The PostgreSQL user needs permission to traverse the directory.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = Start();
        using var limit = new CancellationTokenSource(Bound);
        await new Poller(Bound, TimeSpan.FromMilliseconds(2)).UntilAsync(() =>
        {
            if (HasCome(moment)) return true;
            up.HasExited.ShouldBeFalse();
            return false;
        }, $"startup to reach {moment}");

        RunningInstallation.Signal(up, signal);

        await up.WaitForExitAsync(limit.Token);
        Left().ShouldBeEmpty();
        File.Exists(Data.PidsFilePath).ShouldBeFalse();
    }

    [Fact]
    public async Task Up_KilledWhileItsDatabaseStarts_DownLeavesNothing()
    {
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = Start();
        using var limit = new CancellationTokenSource(Bound);
        await new Poller(Bound, TimeSpan.FromMilliseconds(2)).UntilAsync(() => HasCome(Moment.Database));
        RunningInstallation.Signal(up, "KILL");
        await up.WaitForExitAsync(limit.Token);

        using var down = Start("down");
        await down.WaitForExitAsync(limit.Token);

        down.ExitCode.ShouldBe(0);
        Left().ShouldBeEmpty();
    }

    [Fact]
    public async Task Up_InterruptedWhileAStepRuns_LeavesNothing()
    {
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        using var up = Start();
        using var limit = new CancellationTokenSource(Bound);
        DevFile? dev = null;
        await new Poller(Bound, TimeSpan.FromMilliseconds(50)).UntilAsync(() => (dev = DevFile.Read(Data.DevFilePath)) is not null);
        using var client = new SessionClient(name => ClientOf(dev!, name));
        await client.Put("rb-system-long", """
            runbook_id: rb-system-long
            title: A step that takes its time
            owner: sre
            environments: [dev]
            steps:
              - {name: wait, command: ["/bin/sh", "-c", "(setsid sleep 600 &); sleep 600"], confidence_score: 0.99}
            """);
        await client.FollowTo(await client.Start("INC-1", "rb-system-long", "dev-flex"), "execution.step.started");

        RunningInstallation.Signal(up, "INT");

        await up.WaitForExitAsync(limit.Token);
        Left().ShouldBeEmpty();
    }

    private static HttpClient ClientOf(DevFile dev, string name)
    {
        var http = new HttpClient { BaseAddress = new Uri(dev.Api) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", dev.Tokens[name]);
        return http;
    }

    private bool HasCome(Moment moment) => moment switch
    {
        Moment.Database => Directory.Exists(_folder) && Directory.EnumerateFiles(_folder, "postmaster.pid", All).Any(),
        Moment.Engine => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("in-process"), "data", "sandbox", "trial")),
        Moment.Worker => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("local-1"), "data")),
        _ => Directory.Exists(Path.Combine(Data.GetWorkerDirectory("local-1"), "data", "sandbox", "trial")),
    };

    private static EnumerationOptions All =>
        new() { RecurseSubdirectories = true, IgnoreInaccessible = true, AttributesToSkip = FileAttributes.None };

    /// <summary>Returns leftover resources: processes that reference the folder or its sandboxes, control groups and mounts.</summary>
    private IEnumerable<string> Left()
    {
        string[] workers = ["in-process", "local-1"];
        string[] labels = [_folder, .. workers.Select(id => SandboxInfrastructure.GetSandboxLabel(Path.Combine(Data.GetWorkerDirectory(id), "data")))];
        var groups = labels[1..].Select(label => $"cavra-*-{label[^8..]}");
        return
        [
            .. Directory
                .GetDirectories("/proc")
                .Select(CommandLine)
                .Where(line => labels.Any(label => line.Contains(label, StringComparison.Ordinal))),
            .. groups.SelectMany(pattern => Directory.EnumerateDirectories("/sys/fs/cgroup", pattern, All)),
            .. File.ReadLines("/proc/self/mountinfo").Where(line => line.Contains(_folder, StringComparison.Ordinal)),
        ];
    }

    private static string CommandLine(string process)
    {
        try
        {
            return File.ReadAllText(process + "/cmdline").Replace('\0', ' ');
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private Process Start(string verb = "up")
    {
        var cli = Path.Combine(AppContext.BaseDirectory, "..", "..", "Cli", new DirectoryInfo(AppContext.BaseDirectory).Name, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >up.out 2>&1 </dev/null", "sh", "dotnet", Path.GetFullPath(cli), verb])
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
        };
        start.Environment["CAVRA_API_PORT"] = "0";
        start.Environment["CAVRA_AGENT_PORT"] = "0";
        start.Environment["CAVRA_WORKERS"] = "1";
        start.Environment["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples;
        start.Environment["CAVRA_HOME"] = WorkingCopy.Root;
        start.Environment.Remove("CAVRA_DATA");
        return Process.Start(start)!;
    }
}
