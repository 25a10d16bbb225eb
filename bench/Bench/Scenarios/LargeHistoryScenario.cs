using System.Diagnostics;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>years</c> scenario: times common API queries with 1,000 stored runs and with two million (5,000 a day for 400 days), then times
/// server startup. The runs are inserted by SQL, and only those of the last month have steps.
/// </summary>
internal sealed class LargeHistoryScenario : IScenario
{
    private const int SmallHistorySize = 1_000;
    private const int LargeHistorySize = 2_000_000;
    private const int BatchSize = 250_000;
    private const int Repeats = 20;

    private static readonly (string Name, string Path)[] Queries =
    [
        ("newest runs", "executions?limit=50"),
        ("newest changes", "executions?limit=50&changes=true"),
        ("failed runs", "executions?limit=50&state=failed"),
        ("running runs", "executions?limit=50&state=executing"),
        ("runs of an environment", "executions?limit=50&environment=prod"),
        ("runs of a person", "executions?limit=50&requested_by=person-7"),
        ("runs of nobody", "executions?limit=50&requested_by=nobody"),
        ("runs on a worker", "executions?limit=50&worker_id=w-3"),
        ("runs of a runbook", "executions?limit=50&runbook_id=rb-7"),
        ("runs of a ticket", "executions?limit=50&ticket_id=INC-77"),
        ("runs with a word", "executions?limit=50&text=inc-77"),
        ("counts of 7 days", $"executions/counts?since={FormatDaysAgo(7)}"),
        ("runs a day, 14 days", $"executions/histogram?since={FormatDaysAgo(14)}&interval=86400"),
        ("a runbook's statistics", "runbooks/rb-bench-noop/statistics"),
    ];

    public string Name => "years";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        var sessionId = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-noop", cancellationToken: cancellationToken);
        await BenchSessionClient.WaitForSessionEndAsync(installation, sessionId, cancellationToken);
        await using var database = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database));
        await InsertSampleSessionsAsync(database, LargeHistorySize - SmallHistorySize + 1, LargeHistorySize, cancellationToken);
        var smallMedians = await MeasureQueryTimesAsync(installation, cancellationToken);
        for (var first = 1; first <= LargeHistorySize - SmallHistorySize; first += BatchSize)
            await InsertSampleSessionsAsync(database, first, Math.Min(LargeHistorySize - SmallHistorySize, first + BatchSize - 1), cancellationToken);
        var largeMedians = await MeasureQueryTimesAsync(installation, cancellationToken);
        foreach (var (name, _) in Queries)
            context.AddMeasurement(Name, $"{name}, {LargeHistorySize:#,0}", largeMedians[name], "ms");
        var filterRatio = largeMedians["newest changes"] / largeMedians["newest runs"];
        context.AddMeasurement(Name, "newest changes, times the newest runs", filterRatio, "x", "<= 2", filterRatio <= 2);
        var slowest = Queries.MaxBy(l => largeMedians[l.Name]).Name;
        context.AddMeasurement(Name, $"slowest of them ({slowest})", largeMedians[slowest], "ms", "< 100", largeMedians[slowest] < 100);
        context.AddMeasurement(Name, $"all of them, times those of {SmallHistorySize:#,0} runs", largeMedians.Values.Sum() / smallMedians.Values.Sum(), "x", "< 3", largeMedians.Values.Sum() < 3 * smallMedians.Values.Sum());

        RunningInstallation.SendSignal(installation.ApiProcess, "KILL");
        await installation.ApiProcess.WaitForExitAsync(cancellationToken);
        var clock = Stopwatch.StartNew();
        await installation.StartApiAsync();
        context.AddMeasurement(Name, $"API ready after a kill, {LargeHistorySize:#,0} runs", clock.Elapsed.TotalSeconds, "s");
    }

    /// <summary>Returns the median response time of each query, in milliseconds.</summary>
    private static async Task<Dictionary<string, double>> MeasureQueryTimesAsync(
        RunningInstallation installation, CancellationToken cancellationToken)
    {
        using var http = installation.CreateClient("viewer");
        var medians = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (var (name, path) in Queries)
        {
            var times = new List<double>(Repeats);
            for (var n = 0; n < Repeats; n++)
            {
                var clock = Stopwatch.StartNew();
                using var response = await http.GetAsync(new Uri("/api/v1/" + path, UriKind.Relative), cancellationToken);
                await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellationToken);
                times.Add(clock.Elapsed.TotalMilliseconds);
            }

            medians[name] = times.Order().ElementAt(Repeats / 2);
        }

        return medians;
    }

    // One run in twenty has failed and one in ten is in production. The IDs start high to leave room for real runs.
    private static async Task InsertSampleSessionsAsync(NpgsqlDataSource database, int first, int last, CancellationToken cancellationToken)
    {
        await using var insert = database.CreateCommand($"""
            WITH plan AS (SELECT tenant_id, plan_digest FROM execution_sessions WHERE runbook_id = 'rb-bench-noop' LIMIT 1), made AS (
                INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode,
                    environment, environment_profile, sandbox_profile, requested_by, created_at, started_at, completed_at, state, reason, live, worker_id,
                    last_event_seq, head_hash, assignment_retry_count, updated_at, source, source_name)
                SELECT 100000000 + n, tenant_id, 'INC-' || n, 'rb-' || n % 50, 1, 'd', plan_digest, 'critical_only',
                    CASE WHEN n % 10 = 0 THEN 'prod' ELSE 'dev' END, 'dev-flex', 'dev-flex', 'person-' || n % 40, at, at, at + interval '30 seconds',
                    CASE WHEN n % 20 = 0 THEN 'failed' ELSE 'completed' END, CASE WHEN n % 20 = 0 THEN 'step_failed' END, false, 'w-' || n % 8,
                    1, '\x00', 0, at, CASE WHEN n % 2 = 0 THEN 'schedule' END, CASE WHEN n % 2 = 0 THEN 'nightly-' || n % 30 END
                FROM plan, generate_series({first}, {last}) n, LATERAL (SELECT now() - (({LargeHistorySize} - n) * interval '17280 ms') AS at) t
                RETURNING session_id, tenant_id, created_at)
            INSERT INTO execution_steps (session_id, step_number, tenant_id, name, phase, sandbox_profile, blast_radius, approval_policy, command_payload,
                state, attempt, exit_code, execution_ms, started_at, completed_at)
            SELECT session_id, step, tenant_id, 'one', 'main', 'dev-flex', 'low', 'none', '[]', 'succeeded', 1, 0, 10, created_at, created_at
            FROM made, generate_series(1, 3) step WHERE created_at > now() - interval '30 days'
            """);
        insert.CommandTimeout = 0;
        await insert.ExecuteNonQueryAsync(cancellationToken);
        await using var analyze = database.CreateCommand("VACUUM ANALYZE execution_sessions, execution_steps");
        analyze.CommandTimeout = 0;
        await analyze.ExecuteNonQueryAsync(cancellationToken);
    }

    private static string FormatDaysAgo(int days) =>
        Uri.EscapeDataString(DateTimeOffset.UtcNow.AddDays(-days).ToString("O", CultureInfo.InvariantCulture));
}
