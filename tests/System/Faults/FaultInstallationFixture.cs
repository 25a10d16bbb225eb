using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>
/// Shares one installation among tests that restore its initial state: worker <c>local-1</c> running and <c>local-2</c> allowed.
/// </summary>
[CollectionDefinition(Name)]
public sealed class FaultCollection : ICollectionFixture<FaultInstallationFixture>
{
    internal const string Name = "one installation";
}

/// <summary>An installation with short failure-detection timeouts, and helpers for fault tests.</summary>
public sealed class FaultInstallationFixture : IAsyncLifetime
{
    internal static readonly TimeSpan OfflineTimeout = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);
    internal static readonly Poller Poller = new(WaitTimeout, TimeSpan.FromMilliseconds(50));
    private static int markerCounter;

    internal RunningInstallation Processes { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal string Database => Processes.Dev.Database;

    /// <summary>The directory in which steps write marker files.</summary>
    internal string MarkerDirectory { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Processes = await RunningInstallation.StartAsync(
            Directory.CreateTempSubdirectory("cavra-").FullName,
            workerCount: 2,
            startedWorkerCount: 0,
            new Dictionary<string, string>
            {
                ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
                ["CAVRA_WORKERS__HEARTBEAT"] = "1s",
                ["CAVRA_WORKERS__OFFLINE_AFTER"] = $"{OfflineTimeout.TotalSeconds}s",
                // The ping interval plus the grace period is far below the offline timeout, so sessions fail over before a frozen worker is
                // marked offline.
                ["CAVRA_WORKERS__PING"] = "500ms",
                ["CAVRA_WORKERS__FAILOVER_GRACE"] = "2s",
                ["CAVRA_ASSIGNMENT__BACKOFF"] = "1s,1s,1s",
            }
        );
        Client = new RetryingSessionClient(Processes);
        MarkerDirectory = CreateMarkerDirectory(Processes);
        await StartWorkerAsync("local-1");
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Processes.DisposeAsync();
    }

    internal static string CreateMarkerDirectory(RunningInstallation installation)
    {
        var marks = Path.Combine(installation.Data.Root, "marks");
        Directory.CreateDirectory(marks);
        File.SetUnixFileMode(marks, (UnixFileMode)0b111_111_111);
        return marks;
    }

    internal async Task StartWorkerAsync(string id, params string[] arguments)
    {
        Processes.StartWorker(id, ["--max-concurrency", "16", .. arguments]);
        await WaitForWorkerAsync(id, w => w["transport"] is not null && w["state"]!.GetValue<string>() == "idle");
    }

    /// <summary>Stops a worker with SIGTERM, as an operator would, and waits for it to exit.</summary>
    internal async Task StopWorkerAsync(string id)
    {
        RunningInstallation.SendSignal(Processes.WorkerProcesses[id], "TERM");
        await Processes.WorkerProcesses[id].WaitForExitAsync().WaitAsync(WaitTimeout);
    }

    internal Task WaitForWorkerAsync(string id, Func<JsonNode, bool> predicate) =>
        Poller.UntilAsync(async () => await Client.GetWorkerAsync(id) is { } worker && worker["state"] is not null && predicate(worker));

    /// <summary>Returns a <c>sleep</c> argument that no other process has on its command line.</summary>
    internal static string CreateProcessMarker() =>
        string.Create(CultureInfo.InvariantCulture, $"600.{Environment.ProcessId}{Interlocked.Increment(ref markerCounter):000}");

    /// <summary>Returns the IDs of the local processes whose command line contains the marker.</summary>
    internal static IReadOnlyList<int> FindProcessesWithMarker(string marker)
    {
        var found = new List<int>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid)) continue;
            try
            {
                if (File.ReadAllText(folder + "/cmdline").Contains(marker, StringComparison.Ordinal)) found.Add(pid);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The process has exited.
            }
        }

        return found;
    }

    /// <summary>Returns the number of audit rows that match the SQL condition.</summary>
    internal async Task<long> CountAuditRowsAsync(string condition, params object[] values)
    {
        await using var source = NpgsqlDataSource.Create(Database + ";Pooling=false");
#pragma warning disable CA2100 // Constants of the tests.
        await using var command = source.CreateCommand("SELECT count(*) FROM audit_log WHERE " + condition);
#pragma warning restore CA2100
        foreach (var value in values) command.Parameters.Add(new() { Value = value });
        return (long)(await command.ExecuteScalarAsync())!;
    }
}
