using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>One installation for tests that leave it as they found it: worker local-1 running, local-2 allowed.</summary>
[CollectionDefinition(Name)]
public sealed class FaultCollection : ICollectionFixture<FaultInstallation>
{
    internal const string Name = "one installation";
}

/// <summary>Processes that judge each other quickly, and what the tests ask of them.</summary>
public sealed class FaultInstallation : IAsyncLifetime
{
    internal static readonly TimeSpan OfflineAfter = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);
    internal static readonly Poller Poller = new(Bound, TimeSpan.FromMilliseconds(50));
    private static int number;

    internal RunningInstallation Processes { get; private set; } = null!;

    internal SessionClient Client { get; private set; } = null!;

    internal string Database => Processes.Dev.Database;

    /// <summary>Where steps leave marks.</summary>
    internal string Marks { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Processes = await RunningInstallation.Start(
            Directory.CreateTempSubdirectory("cavra-").FullName,
            workers: 2,
            started: 0,
            new Dictionary<string, string>
            {
                ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples,
                ["CAVRA_WORKERS__HEARTBEAT"] = "1s",
                ["CAVRA_WORKERS__OFFLINE_AFTER"] = $"{OfflineAfter.TotalSeconds}s",
                // Together far below the offline limit: sessions move on while a frozen worker is not offline yet.
                ["CAVRA_WORKERS__PING"] = "500ms",
                ["CAVRA_WORKERS__FAILOVER_GRACE"] = "2s",
                ["CAVRA_ASSIGNMENT__BACKOFF"] = "1s,1s,1s",
            }
        );
        Client = new SessionClient(Processes);
        Marks = MakeMarks(Processes);
        await StartWorker("local-1");
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Processes.DisposeAsync();
    }

    internal static string MakeMarks(RunningInstallation installation)
    {
        var marks = Path.Combine(installation.Data.Root, "marks");
        Directory.CreateDirectory(marks);
        File.SetUnixFileMode(marks, (UnixFileMode)0b111_111_111);
        return marks;
    }

    internal async Task StartWorker(string id, params string[] arguments)
    {
        Processes.StartWorker(id, ["--max-concurrency", "16", .. arguments]);
        await WorkerIs(id, w => w["transport"] is not null && w["state"]!.GetValue<string>() == "idle");
    }

    /// <summary>Lets a worker end as an operator would.</summary>
    internal async Task StopWorker(string id)
    {
        RunningInstallation.Signal(Processes.Workers[id], "TERM");
        await Processes.Workers[id].WaitForExitAsync().WaitAsync(Bound);
    }

    internal Task WorkerIs(string id, Func<JsonNode, bool> so) =>
        Poller.UntilAsync(async () => await Client.Worker(id) is { } worker && worker["state"] is not null && so(worker));

    /// <summary>A word that no other process has on its command line.</summary>
    internal static string Word() =>
        string.Create(CultureInfo.InvariantCulture, $"600.{Environment.ProcessId}{Interlocked.Increment(ref number):000}");

    /// <summary>Processes of this machine that have the word on their command line.</summary>
    internal static IReadOnlyList<int> ProcessesWith(string word)
    {
        var found = new List<int>();
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var pid)) continue;
            try
            {
                if (File.ReadAllText(folder + "/cmdline").Contains(word, StringComparison.Ordinal)) found.Add(pid);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // It has ended.
            }
        }

        return found;
    }

    /// <summary>How many audit rows fit.</summary>
    internal async Task<long> Audited(string condition, params object[] values)
    {
        await using var source = NpgsqlDataSource.Create(Database + ";Pooling=false");
#pragma warning disable CA2100 // Constants of the tests.
        await using var command = source.CreateCommand("SELECT count(*) FROM audit_log WHERE " + condition);
#pragma warning restore CA2100
        foreach (var value in values) command.Parameters.Add(new() { Value = value });
        return (long)(await command.ExecuteScalarAsync())!;
    }
}
