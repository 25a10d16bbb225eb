using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>row-locks</c> scenario: how long another client waits while 10 of 2 million rows are previewed, saved and changed.</summary>
internal sealed class RowLockScenario : IScenario
{
    private const int Repeats = 7;
    private const double MaxWaitMs = 100;

    private const string Runbook = """
        runbook_id: rb-bench-rows
        title: Change ten rows
        database: bench
        steps:
          - {sql: UPDATE orders SET total = total + 1 WHERE id BETWEEN 1000001 AND 1000010, preview: auto, rollback: auto, confidence_score: 1.0}
        """;

    public string Name => "row-locks";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var server = await TargetPostgresServer.StartAsync();
        await server.ExecuteAsync("""
            CREATE TABLE orders AS SELECT id, 0 AS total, repeat('x', 90) AS note FROM generate_series(1, 2000000) id;
            ALTER TABLE orders ADD PRIMARY KEY (id), SET (autovacuum_enabled = off); ANALYZE orders
            """);
        await using var installation = await RunningInstallation.StartAsync(
            1, new Dictionary<string, string> { ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1", ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath });
        await AddDatabaseAsync(installation, server, cancellationToken);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-rows", Runbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await using var competitor = await server.ConnectAsync("owner");

        var first = await MeasureLongestWaitAsync(installation, competitor, cancellationToken);
        var waits = new List<double>();
        while (waits.Count < Repeats)
            waits.Add(await MeasureLongestWaitAsync(installation, competitor, cancellationToken));

        var median = waits.Order().ElementAt(Repeats / 2);
        context.AddMeasurement(Name, "longest wait for a row, a worker's first run", first, "ms");
        context.AddMeasurement(Name, "longest wait for a row, median of later runs", median, "ms", $"<= {MaxWaitMs}", median <= MaxWaitMs);
    }

    private static async Task AddDatabaseAsync(RunningInstallation installation, TargetPostgresServer server, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        var database = new JsonObject { ["environment"] = "dev", ["url"] = $"postgresql://127.0.0.1:{server.Port}/postgres", ["allow_previews"] = true };
        foreach (var use in (string[])["read", "write"])
        {
            using var password = new StringContent(server.Password) { Headers = { ContentType = new("application/octet-stream") } };
            using var stored = await admin.PutAsync(new Uri($"/api/v1/credentials/db-{use}?scope=dev", UriKind.Relative), password, cancellationToken);
            stored.EnsureSuccessStatusCode();
            database[$"{use}_user"] = "writer";
            database[$"{use}_credential"] = $"db-{use}";
        }

        using var added = await admin.PutAsJsonAsync("/api/v1/databases/bench", database, cancellationToken);
        added.EnsureSuccessStatusCode();
    }

    private static async Task<double> MeasureLongestWaitAsync(
        RunningInstallation installation, NpgsqlConnection competitor, CancellationToken cancellationToken)
    {
        await using var takeLock = new NpgsqlCommand("SELECT FROM orders WHERE id = 1000001 FOR UPDATE", competitor);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        var run = RunChangeAsync();
        var longest = 0.0;
        while (!run.IsCompleted && await timer.WaitForNextTickAsync(cancellationToken))
        {
            var started = Stopwatch.GetTimestamp();
            await takeLock.ExecuteNonQueryAsync(cancellationToken);
            longest = Math.Max(longest, Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }

        return await run == "session.completed" ? longest : throw new InvalidOperationException("the change did not complete");

        async Task<string> RunChangeAsync()
        {
            var id = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-rows", cancellationToken: cancellationToken);
            return await BenchSessionClient.WaitForSessionEndAsync(installation, id, cancellationToken)
                .WaitAsync(TimeSpan.FromMinutes(1), cancellationToken);
        }
    }
}
