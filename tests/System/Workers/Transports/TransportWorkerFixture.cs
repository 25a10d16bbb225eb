using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Workers.Transports;

/// <summary>
/// An enrolled worker process that connects to the shared cluster over one transport. No other worker offers the capability
/// <see cref="Name"/>. The process receives only its certificate and the server addresses from the installation.
/// </summary>
public abstract class TransportWorkerFixture(ProcessClusterFixture processes, string transport) : IAsyncLifetime
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private readonly List<Process> _processes = [];

    internal RunningCluster Cluster => processes.Running;

    internal string Name => "over-" + transport;

    internal bool IsGrainClient => transport == "orleans";

    /// <summary>The folder that holds the worker's key. Steps with host access can see this folder, unlike the temporary directory.</summary>
    internal string Folder { get; } = Path.Combine(AppContext.BaseDirectory, $"worker-{Guid.NewGuid():N}");

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal Process Process { get; private set; } = null!;

    /// <summary>The server that a newly started worker connects to.</summary>
    internal string FirstServer => IsGrainClient ? "silo-1" : "api-2";

    /// <summary>The silos' gateways, as <c>cluster up</c> passes them to its first local worker.</summary>
    internal string Gateways => File.ReadAllText($"/proc/{PidsFile.Read(Cluster.Data.PidsFilePath)!.Workers[0]}/cmdline")
        .Split('\0').SkipWhile(argument => argument != "--gateway").ElementAt(1);

    public async ValueTask InitializeAsync()
    {
        Client = new RetryingSessionClient(Cluster.CreateClient);
        Directory.CreateDirectory(Folder);
        await EnrollWorkerAsync(Folder);
        await StartWorkerAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // Stop gracefully, so that runs of later tests are not assigned to this worker.
        if (Process is { HasExited: false })
        {
            RunningInstallation.SendSignal(Process, "TERM");
            await Process.WaitForExitAsync().WaitAsync(WaitTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        foreach (var process in _processes)
        {
            process.Kill();
            process.Dispose();
        }

        Client.Dispose();
        Directory.Delete(Folder, recursive: true);
        Directory.Delete(Path.Combine(Cluster.Data.Root, Name), recursive: true);
        GC.SuppressFinalize(this);
    }

    internal async Task EnrollWorkerAsync(string folder)
    {
        var (exitCode, output) = await SystemTestCliRunner.RunCommandAsync(Cluster.Data, folder, "worker", "enroll", Name, "--out", folder, "--tenant", "demo");
        exitCode.ShouldBe(0, output);
    }

    internal async Task StartWorkerAsync()
    {
        Process = StartProcess(Folder, "data");
        await WaitForWorkerAsync(worker => worker["transport"] is not null && worker["state"]!.ToString() == "idle");
    }

    internal Process StartProcess(string keyFolder, string dataFolder)
    {
        string[] apiHosts = ["api-2", DataDirectory.DefaultServerName];
        string[] connection = IsGrainClient
            ? ["--gateway", Gateways]
            : ["--api", string.Join(',', apiHosts.Select(host => DevFile.Read(Cluster.Data.GetDevFilePath(host))!.Agent))];
        var program = Path.Combine(RunningCluster.BinariesRoot, "WorkerAgent", RunningCluster.BuildConfiguration, "Cavra.Actors.WorkerAgent.dll");
        var startInfo = new ProcessStartInfo("dotnet",
        [
            program, "--name", Name, "--transport", transport, .. connection, "--capabilities", "shell," + Name, "--host-access", "read",
            "--cert", Path.Combine(keyFolder, "worker.crt"), "--key", Path.Combine(keyFolder, "worker.key"), "--ca", Path.Combine(keyFolder, "ca.crt"),
            "--data", Path.Combine(Cluster.Data.Root, Name, dataFolder), "--log", Path.Combine(Cluster.Data.LogsDirectory, Name + ".log"),
        ])
        {
            WorkingDirectory = keyFolder,
            UseShellExecute = false,
            RedirectStandardError = true,
        };
        foreach (var name in startInfo.Environment.Keys.Where(key => key.StartsWith("CAVRA_", StringComparison.Ordinal)).ToList())
            startInfo.Environment.Remove(name);
        startInfo.Environment["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.0/8";
        startInfo.Environment["CAVRA_LOG_STDOUT"] = "off";
        _processes.Add(Process.Start(startInfo)!);
        return _processes[^1];
    }

    internal async Task<JsonNode> WaitForWorkerAsync(
        Func<JsonNode, bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(50)) { DescribeState = () => Cluster.ReadLog(Name) };
        return await poller.ReadUntilAsync(() => Client.GetWorkerAsync(Name), worker =>
        {
            if (worker["worker_id"] is not null && condition(worker)) return true;
            if (Process.HasExited) Assert.Fail($"The worker exited with {Process.ExitCode}: {Process.StandardError.ReadToEnd()}");
            return false;
        }, $"worker {Name} to meet {description}");
    }

    /// <summary>Stores a runbook that only this worker can run, and starts it.</summary>
    internal async Task<long> StartSessionAsync(string topic, string yaml, JsonObject? inputs = null)
    {
        var runbookId = $"rb-{Name}-{topic}";
        await Client.PutRunbookAsync(runbookId, $$"""
            runbook_id: {{runbookId}}
            title: Transport conformance
            owner: sre
            environments: [dev]
            worker_requirements: {capabilities: [{{Name}}], network_segment: any}
            {{yaml}}
            """);
        return await Client.StartSessionAsync($"{transport}-{topic}".ToUpperInvariant(), runbookId, "dev-flex", inputs);
    }

    /// <summary>Waits for the session to end, asserts that it completed, and returns its events.</summary>
    internal async Task<List<JsonNode>> WaitForCompletionAsync(long sessionId)
    {
        var events = await Client.WaitForEndAsync(sessionId);
        events[^1]["event"]!.ToString().ShouldBe("session.completed", string.Join('\n', events.TakeLast(5).Select(e => e.ToJsonString())));
        return events;
    }

    internal static string ReadOutput(IEnumerable<JsonNode> events) =>
        string.Concat(events.Where(e => e["event"]!.ToString() == "execution.step.output").Select(e => e["payload"]!["data"]!.ToString()));
}

public sealed class WebSocketWorkerFixture(ProcessClusterFixture processes) : TransportWorkerFixture(processes, "websocket");

public sealed class GrainClientWorkerFixture(ProcessClusterFixture processes) : TransportWorkerFixture(processes, "orleans");
