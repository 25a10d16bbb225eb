using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>streams</c> scenario: opens a change feed on a cluster and counts the database accesses that streams make, both for followed runs
/// and while idle. It then kills each silo in turn while accounts are being added, and measures how late the feed reports them.
/// </summary>
internal sealed class StreamFailoverScenario : IScenario
{
    private const int SessionCount = 20;
    private static readonly string[] Silos = ["silo-1", "silo-2"];
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromMilliseconds(200);

    // Longer than the cluster takes to declare a silo dead.
    private static readonly TimeSpan FailoverWindow = TimeSpan.FromSeconds(15);

    // An idle PostgreSQL connection reports its statistics within ten seconds.
    private static readonly TimeSpan StatisticsDelay = TimeSpan.FromSeconds(11);

    // Longer than the interval at which API servers reconcile with the database.
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(6);

    private readonly ConcurrentDictionary<string, long> _receivedAt = new();

    public string Name => "streams";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var cluster = await RunningCluster.StartAsync();
        using var admin = cluster.CreateClient("admin");
        using var runbook = new StringContent(BenchInstallation.NoopRunbook, Encoding.UTF8, "application/yaml");
        using var stored = await admin.PutAsync(new Uri("/api/v1/runbooks/rb-bench-noop", UriKind.Relative), runbook, cancellationToken);
        stored.EnsureSuccessStatusCode();
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reading = ReadChangesAsync(await admin.GetStreamAsync(new Uri("/api/v1/events", UriKind.Relative), cancellationToken), stopSource.Token);

        await MeasureDatabaseAccessesAsync(context, cluster, cancellationToken);
        foreach (var silo in Silos) await MeasureSiloKillAsync(context, cluster, admin, silo, cancellationToken);

        await stopSource.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task MeasureDatabaseAccessesAsync(BenchContext context, RunningCluster cluster, CancellationToken cancellationToken)
    {
        // Subscriptions and each silo's first message on a stream are stored once.
        await StartAndFollowSessionsAsync(cluster, "WARM", cancellationToken);
        var start = await CountAccessesAsync(cluster, cancellationToken);
        await StartAndFollowSessionsAsync(cluster, "BENCH", cancellationToken);
        var afterRuns = await CountAccessesAsync(cluster, cancellationToken);
        var afterIdle = await CountAccessesAsync(cluster, cancellationToken);
        context.AddMeasurement(Name, $"subscription table accesses, {SessionCount} followed runs", afterRuns - start, "", "0", afterRuns == start);
        context.AddMeasurement(Name, $"subscription table accesses, at rest", afterIdle - afterRuns, "", "0", afterIdle == afterRuns);
    }

    private async Task MeasureSiloKillAsync(
        BenchContext context, RunningCluster cluster, HttpClient admin, string silo, CancellationToken cancellationToken)
    {
        var storedAt = await AddAccountsAsync(admin, $"before-{silo}", TimeSpan.FromSeconds(2), cancellationToken);
        var pid = cluster.GetProcessId(silo);
        RunningInstallation.SendSignal(pid, "KILL");
        storedAt.AddRange(await AddAccountsAsync(admin, $"after-{silo}", FailoverWindow, cancellationToken));
        await Task.Delay(DeliveryTimeout, cancellationToken);

        var delays = storedAt.Where(change => _receivedAt.ContainsKey(change.Name))
            .Select(change => Stopwatch.GetElapsedTime(change.At, _receivedAt[change.Name]).TotalSeconds).ToList();
        var (longest, lost) = (delays.DefaultIfEmpty(double.NaN).Max(), storedAt.Count - delays.Count);
        context.AddMeasurement(Name, $"kill -9 {silo}: longest delay of {storedAt.Count} changes", longest, "s", "<= 3", longest <= 3);
        context.AddMeasurement(Name, $"kill -9 {silo}: changes lost", lost, "", "0", lost == 0);
        await cluster.WaitForRestartAsync(silo, pid);
    }

    /// <summary>
    /// Adds accounts at a fixed interval and returns when each was stored. This calls no grain, so it works while a silo is down.
    /// </summary>
    private static async Task<List<(string Name, long At)>> AddAccountsAsync(
        HttpClient admin, string prefix, TimeSpan duration, CancellationToken cancellationToken)
    {
        var account = new { kind = "account" };
        List<(string, long)> storedAt = [];
        using var timer = new PeriodicTimer(ChangeInterval);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; await timer.WaitForNextTickAsync(cancellationToken))
        {
            var name = $"{prefix}-{storedAt.Count}";
            using var response = await admin.PutAsJsonAsync(new Uri($"/api/v1/accounts/{name}", UriKind.Relative), account, cancellationToken);
            response.EnsureSuccessStatusCode();
            storedAt.Add((name, Stopwatch.GetTimestamp()));
        }

        return storedAt;
    }

    private async Task ReadChangesAsync(Stream feed, CancellationToken cancellationToken)
    {
        const string DataPrefix = "data: ";
        using var lines = new StreamReader(feed);
        while (await lines.ReadLineAsync(cancellationToken) is { } line)
        {
            if (!line.StartsWith(DataPrefix, StringComparison.Ordinal)) continue;
            foreach (var change in JsonNode.Parse(line[DataPrefix.Length..])!["changes"]!.AsArray())
            {
                if (change!["id"] is { } id) _receivedAt.TryAdd(id.ToString(), Stopwatch.GetTimestamp());
            }
        }
    }

    private static async Task StartAndFollowSessionsAsync(RunningCluster cluster, string ticket, CancellationToken cancellationToken)
    {
        using var client = cluster.CreateClient("operator");
        for (var n = 1; n <= SessionCount; n++)
        {
            var request = new { ticket_id = $"{ticket}-{n}", runbook_id = "rb-bench-noop", environment_profile = "dev-flex" };
            using var response = await client.PostAsJsonAsync(new Uri("/api/v1/executions", UriKind.Relative), request, cancellationToken);
            response.EnsureSuccessStatusCode();
            var sessionId = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!["session_id"]!.GetValue<long>();
            await BenchEventSocketClient.FollowSessionAsync(
                cluster.ApiUrls[0], cluster.Tokens["viewer"], sessionId, static (_, _) => { }, cancellationToken);
        }
    }

    private static async Task<long> CountAccessesAsync(RunningCluster cluster, CancellationToken cancellationToken)
    {
        await Task.Delay(StatisticsDelay, cancellationToken);
        await using var source = NpgsqlDataSource.Create(cluster.ConnectionString);
        await using var count = source.CreateCommand(
            "SELECT seq_scan + idx_scan + n_tup_ins FROM pg_stat_user_tables WHERE relname = 'orleansstorage'");
        return (long)(await count.ExecuteScalarAsync(cancellationToken))!;
    }
}
