using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Storage.Tests.Statistics;

/// <summary>Tests the statistics that the database computes from a runbook's sessions.</summary>
public sealed class RunbookStatisticsTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task GetStatistics_SessionsOnTwoDays_ReturnsDailyAndOverallTotals()
    {
        await InsertSessionsAsync("days", """
            (1, 'completed', 1, 0, 10), (2, 'completed', 1, 0, 20), (3, 'failed', 1, 0, 500), (4, 'completed', 2, 24, 30),
            (5, 'cancelled', 2, 24, 1), (6, 'executing', 2, 24, NULL)
            """);

        var statistics = await GetStatisticsAsync("days");

        (statistics.Complete, statistics.Total).ShouldBe((true, new(6, 3, 1, 1, 20_000, 30_000)));
        statistics.Days.ShouldBe([
            new(new(2026, 3, 10), new(3, 2, 1, 0, 10_000, 20_000)),
            new(new(2026, 3, 11), new(3, 1, 0, 1, 30_000, 30_000)),
        ]);
        statistics.Newest.Select(r => (r.SessionId.Value % 10, r.RunbookVersion, r.State, r.DurationMs))
            .ShouldBe([
                (1, 1, SessionState.Completed, 10_000), (2, 1, SessionState.Completed, 20_000), (3, 1, SessionState.Failed, 500_000),
                (4, 2, SessionState.Completed, 30_000), (5, 2, SessionState.Cancelled, 1_000),
            ]);
    }

    [Fact]
    public async Task GetStatistics_StepsMovedBetweenVersions_GroupsByName()
    {
        await InsertSessionsAsync("steps", "(1, 'completed', 1, 0, 10), (2, 'failed', 2, 1, 10), (3, 'completed', 2, 2, 10)");
        await InsertStepsAsync("steps", """
            (1, 1, 'Look', 'succeeded', 1, 100), (1, 2, 'Restart', 'succeeded', 3, 1000),
            (2, 1, 'Drain', 'succeeded', 1, 5), (2, 2, 'Look', 'succeeded', 1, 300), (2, 3, 'Restart', 'failed', 1, 9000),
            (3, 1, 'Drain', 'succeeded', 1, 7), (3, 2, 'Look', 'succeeded', 1, 200), (3, 3, 'Restart', 'unknown', 1, NULL)
            """);

        var statistics = await GetStatisticsAsync("steps");

        statistics.Steps.ShouldBe([
            new(1, "Drain", 2, 0, 0, 5, 7),
            new(2, "Look", 3, 0, 0, 200, 300),
            new(3, "Restart", 3, 2, 1, 1000, 9000),
        ]);
        statistics.Newest.Select(r => r.ExecutionMs).ShouldBe([1100, 9305, 207]);
    }

    [Fact]
    public async Task GetStatistics_Duration_StartsAtFirstStepUnlessItWasRetried()
    {
        await InsertSessionsAsync("queue", "(1, 'completed', 1, 0, 70), (2, 'completed', 1, 1, 70), (3, 'completed', 1, 2, 70)");
        await InsertStepsAsync("queue", "(1, 1, 'Look', 'succeeded', 1, 42), (1, 2, 'Act', 'succeeded', 1, 8), (2, 1, 'Look', 'succeeded', 2, 42)");
        // In both sessions, the first step started 20 s before the end and the session started 60 s before the end.
        await fixture.QueryScalarAsync($"""
            UPDATE execution_steps t SET started_at = s.completed_at - (25 - step_number * 5) * interval '1 second'
            FROM execution_sessions s WHERE s.session_id = t.session_id AND s.session_id IN ({GetBaseSessionId("queue") + 1}, {GetBaseSessionId("queue") + 2});
            UPDATE execution_sessions SET started_at = completed_at - interval '60 seconds'
            WHERE session_id IN ({GetBaseSessionId("queue") + 1}, {GetBaseSessionId("queue") + 2})
            """);

        var statistics = await GetStatisticsAsync("queue");

        statistics.Newest.Select(r => r.DurationMs).ShouldBe([20_000, 60_000, 70_000]);
        statistics.Total.MedianMs.ShouldBe(60_000);
    }

    [Fact]
    public async Task GetStatistics_OtherTenantOrOlderSessions_AreExcluded()
    {
        await InsertSessionsAsync("mine", "(1, 'completed', 1, 0, 10), (2, 'completed', 1, -48, 10)");
        await InsertSessionsAsync("theirs", "(1, 'failed', 1, 0, 10)", "other");

        (await GetStatisticsAsync("mine")).Total.Runs.ShouldBe(1);
        var empty = await GetStatisticsAsync("theirs");
        empty.Total.ShouldBe(new(0, 0, 0, 0, null, null));
        (empty.Days.Length, empty.Newest.Length, empty.Steps.Length).ShouldBe((0, 0, 0));
    }

    [Fact]
    public async Task GetStatistics_OverSessionLimit_UsesNewestAndReportsIncomplete()
    {
        await fixture.QueryScalarAsync($"""
            INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode, environment,
                environment_profile, sandbox_profile, requested_by, created_at, state, live, last_event_seq, head_hash, assignment_retry_count, completed_at, updated_at)
            SELECT 9000000000 + n, 'demo', 'many-' || n, 'many', 1, 'd', 'p', 'per_step', 'dev', 'dev-flex', 'dev-flex', 'o', '2026-03-10 12:00Z',
                CASE WHEN n <= 500 THEN 'failed' ELSE 'completed' END, false, 1, '', 0, '2026-03-10 12:01Z', now() FROM generate_series(1, 10500) n
            """);

        var statistics = await GetStatisticsAsync("many");

        (statistics.Complete, statistics.Total.Completed, statistics.Newest.Length).ShouldBe((false, 10_000, 200));
        statistics.Newest[^1].SessionId.ShouldBe(new SessionId(9_000_010_500));
    }

    private Task<RunbookStatistics> GetStatisticsAsync(string runbook) =>
        fixture.Storage.RunbookStatistics.GetStatisticsAsync(
            new("demo"), runbook, Noon.AddDays(-1), [.. Enum.GetValues<TargetEnvironment>()], null, CancellationToken.None);

    // Each tuple holds the session's number, state, runbook version, start in hours after noon, and duration in seconds.
    private Task<object?> InsertSessionsAsync(string runbook, string valuesSql, string tenant = "demo") =>
        fixture.QueryScalarAsync(
            $"""
            INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode, environment,
                environment_profile, sandbox_profile, requested_by, created_at, state, live, last_event_seq, head_hash, assignment_retry_count, completed_at, updated_at)
            SELECT {GetBaseSessionId(
                runbook
            )} + n, '{tenant}', '{runbook}-' || n, '{runbook}', version, 'd', 'p', 'per_step', 'dev', 'dev-flex', 'dev-flex', 'o', began, state,
                seconds IS NULL, 1, '', 0, began + seconds * interval '1 second', now()
            FROM (VALUES {valuesSql}) v(n, state, version, hours, seconds), LATERAL (SELECT '2026-03-10 12:00Z'::timestamptz + hours * interval '1 hour' AS began) b
            """
        );

    private Task<object?> InsertStepsAsync(string runbook, string valuesSql) =>
        fixture.QueryScalarAsync(
            $"""
            INSERT INTO execution_steps (session_id, step_number, tenant_id, name, phase, sandbox_profile, blast_radius, approval_policy, command_payload, state, outcome,
                attempt, execution_ms, started_at)
            SELECT {GetBaseSessionId(
                runbook
            )} + n, step, 'demo', name, 'main', 'dev-flex', 'low', 'none', '[]', 'succeeded', outcome, attempt, ms, now() FROM (VALUES {valuesSql}) v(n, step, name, outcome, attempt, ms)
            """
        );

    // Gives each runbook in these tests its own range of session IDs.
    private static long GetBaseSessionId(string runbook) => 8_000_000_000 + runbook.Sum(c => c) * 1000L;
}
