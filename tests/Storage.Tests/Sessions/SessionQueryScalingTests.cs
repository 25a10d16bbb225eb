using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Sessions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>
/// Tests that the cost of listing sessions does not grow with the number of ended sessions. Cost is measured in pages that PostgreSQL
/// reads, never in time. The filters match only the oldest sessions, or none.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class SessionQueryScalingTests(SessionQueryScalingTests.LargeSessionHistoryFixture history)
    : IClassFixture<SessionQueryScalingTests.LargeSessionHistoryFixture>
{
    private const int SessionCount = 40_000;

    // The whole table has thousands of pages.
    private const int MaxPages = 250;

    public static TheoryData<string, SessionFilter> Filters => new()
    {
        { "none", new() },
        { "live state", new() { State = SessionState.Executing } },
        { "old paused", new() { State = SessionState.Paused } },
        { "rare ended state", new() { State = SessionState.Cancelled } },
        { "environment", new() { Environment = TargetEnvironment.Prod } },
        { "person", new() { RequestedBy = "rare" } },
        { "nobody", new() { RequestedBy = "nobody" } },
        { "worker", new() { WorkerId = new("w-rare") } },
        { "busy worker", new() { WorkerId = new("w-1") } },
        { "runbook", new() { RunbookId = "rb-rare" } },
        { "source", new() { Source = SessionSource.Hook } },
        { "people", new() { Source = SessionSource.Person } },
        { "ticket", new() { TicketId = "INC-7" } },
        { "since", new() { Since = LargeSessionHistoryFixture.Start.AddYears(5) } },
        { "until", new() { Until = LargeSessionHistoryFixture.Start.AddMinutes(10) } },
        { "old ones of one environment", new() { Environment = TargetEnvironment.Dev, Until = LargeSessionHistoryFixture.Start.AddMinutes(10) } },
        { "live of a person", new() { State = SessionState.Executing, RequestedBy = "rare", Environment = TargetEnvironment.Dev } },
    };

    [Theory]
    [MemberData(nameof(Filters))]
    public async Task BuildPageCommand_IndexedFilter_ReadsFewPages(string name, SessionFilter filter)
    {
        SessionQueryBuilder.UsesScanWindow(filter).ShouldBeFalse(name);
        (await history.CountPagesReadAsync(
            SessionQueryBuilder.BuildPageCommand("session_id", LargeSessionHistoryFixture.Tenant, filter, SessionFilter.MaxScannedSessions)))
            .ShouldBeLessThan(MaxPages, name);
    }

    [Fact]
    public async Task BuildPageCommand_TextOrCombinedFilters_ReadsOneScanWindow()
    {
        var filters = new SessionFilter[]
        {
            new() { Text = "nowhere" },
            new() { Environment = TargetEnvironment.Dev, RequestedBy = "person-1", State = SessionState.Cancelled },
            new() { WorkerId = new("w-1"), Source = SessionSource.Hook },
        };
        foreach (var filter in filters)
        {
            var pagesRead = await history.CountPagesReadAsync(
                SessionQueryBuilder.BuildPageCommand("session_id", LargeSessionHistoryFixture.Tenant, filter, scanWindow: 500));
            pagesRead.ShouldBeLessThan(3 * 500, $"{filter}");
        }
    }

    [Fact]
    public async Task ReadPage_TextMatchBeyondScanWindow_IsFoundOnLaterPage()
    {
        var database = history.Storage.Database;
        var list = new SessionListReader(database, new StoredPlanCache(database), scanWindow: 15_000);
        var filter = new SessionFilter { Text = "inc-7 " };
        var (found, pages) = (new List<long>(), 0);
        do
        {
            var page = await list.ReadPageAsync(LargeSessionHistoryFixture.Tenant, filter, default);
            found.AddRange(page.Items.Select(i => i.SessionId.Value));
            filter = filter with { Cursor = page.NextCursor };
            pages++;
        }
        while (filter.Cursor is not null);

        (found.ShouldHaveSingleItem(), pages).ShouldBe((7, 3));
    }

    [Fact]
    public async Task CountByState_OldPausedSession_IsCounted()
    {
        var counts = await history.Storage.Sessions.CountByStateAsync(LargeSessionHistoryFixture.Tenant, new(), default);

        counts.Items.ShouldContain(new StateCount(SessionState.Paused, 1));
        counts.Items.Where(c => c.State is SessionState.Completed or SessionState.Cancelled).Sum(c => c.Count).ShouldBe(10_000);
        counts.Complete.ShouldBeFalse();
        (await history.Storage.Sessions.CountByStateAsync(LargeSessionHistoryFixture.Tenant, new() { RequestedBy = "rare" }, default))
            .ShouldSatisfyAllConditions(c => c.Complete.ShouldBeTrue(), c => c.Items.ShouldBe([new(SessionState.Completed, 1)]));
    }

    [Fact]
    public async Task GetHistogram_ShortTimeRange_ReadsOnlyThatIndexRange()
    {
        var filter = new SessionFilter { Since = LargeSessionHistoryFixture.Start.AddDays(10), Until = LargeSessionHistoryFixture.Start.AddDays(11) };
        // Vacuum first, so that an index-only scan can count the unchanged sessions.
        await history.VacuumSessionsAsync();

        var pagesRead = await history.CountPagesReadAsync(
            SessionQueryBuilder.BuildHistogramCommand(
                LargeSessionHistoryFixture.Tenant, filter, TimeSpan.FromHours(1), 100_000, SessionFilter.MaxScannedSessions));

        pagesRead.ShouldBeLessThan(100);
        var histogram = await history.Storage.Sessions.GetHistogramAsync(LargeSessionHistoryFixture.Tenant, filter, TimeSpan.FromHours(6), default);
        histogram.CompleteSince.ShouldBe(filter.Since.Value);
        histogram.Items.Select(i => (i.At, i.Completed)).ShouldBe(Enumerable.Range(0, 4).Select(n => (filter.Since.Value.AddHours(6 * n), 360)));
    }

    [Fact]
    public async Task ReadHistogram_OverCountLimit_ReportsCompleteSince()
    {
        var reader = new SessionHistogramReader(history.Storage.Database, maxFinished: 1000, scanWindow: 500);
        var filter =
            new SessionFilter { Since = LargeSessionHistoryFixture.Start, Until = LargeSessionHistoryFixture.Start.AddMinutes(SessionCount + 1) };

        var all = await reader.ReadHistogramAsync(LargeSessionHistoryFixture.Tenant, filter, TimeSpan.FromDays(1), default);
        var windowed = await reader.ReadHistogramAsync(LargeSessionHistoryFixture.Tenant, filter with { Text = "inc-" }, TimeSpan.FromDays(1), default);

        (all.Items.Sum(i => i.Completed), all.Items.Sum(i => i.Cancelled), all.Items.Sum(i => i.Live)).ShouldBe((1000, 2, 2));
        all.CompleteSince.ShouldBe(LargeSessionHistoryFixture.Start.AddMinutes(SessionCount - 1000));
        windowed.CompleteSince.ShouldBe(LargeSessionHistoryFixture.Start.AddMinutes(SessionCount - 499));
    }

    [Fact]
    public async Task ListSessions_WorkerFilter_ReturnsActiveAndEndedSessions()
    {
        var found = (await history.Storage.Sessions.ListSessionsAsync(
            LargeSessionHistoryFixture.Tenant, new() { WorkerId = new("w-rare"), IncludeSteps = false }, default)).Items;
        found.Select(i => (i.SessionId.Value, i.State)).ShouldBe([(SessionCount, SessionState.Executing), (12, SessionState.Completed)]);
        found[0].Steps.ShouldBeEmpty();
    }

    [Fact]
    public async Task ExpiredLeaseCount_ManyLeases_ReadsFewPages()
        => (await history.CountPagesReadAsync(new NpgsqlBatchCommand(
            "SELECT count(*) FROM credential_leases WHERE state = 'expired' AND ended_at > now() - interval '1 day'"))).ShouldBeLessThan(10);

    // Updates of an active session stay heap-only (HOT) as long as no index contains a column that they change.
    [Fact]
    public async Task SessionIndexes_FrequentlyUpdatedColumns_AreNotIndexed() =>
        (
            await history.Storage.Database.QueryAsSystemAsync(
                Storage.Connections.DatabaseExecutor.CreateCommand(
                    """
                    SELECT indexdef FROM pg_indexes WHERE tablename = 'execution_sessions'
                        AND indexdef ~ '[ (](state|reason|worker_id|transport_channel|current_step|last_event_seq|head_hash|assignment_retry_count|updated_at|deadline_at)[ ,)]'
                    """
                ),
                async (reader, token) => await reader.ReadAsync(token) ? reader.GetString(0) : null
            )
        ).ShouldBeNull();

    /// <summary>A database with a large session history that is generated in SQL.</summary>
    public sealed class LargeSessionHistoryFixture : IAsyncLifetime
    {
        internal static readonly TenantId Tenant = new("years");
        internal static readonly DateTimeOffset Start = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);
        private readonly StorageFixture _fixture = new();

        internal PostgresStorage Storage => _fixture.Storage;

        public async ValueTask InitializeAsync()
        {
            await _fixture.InitializeAsync();
            await _fixture.QueryScalarAsync(
                $$"""
                INSERT INTO session_plans (tenant_id, plan_digest, plan) VALUES ('years', 'p', '{{JsonSerializer.Serialize(
                    Journal.SampleCommitFactory.CreateSamplePlan(),
                    Wire.WireJson.Options
                )}}');
                INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode,
                    environment, environment_profile, sandbox_profile, requested_by, created_at, state, live, worker_id, last_event_seq, head_hash,
                    assignment_retry_count, updated_at, source, source_name)
                SELECT n, 'years', 'INC-' || n, CASE n WHEN 10 THEN 'rb-rare' ELSE 'rb-' || n % 20 END, 1, 'd', 'p', 'critical_only',
                    CASE n WHEN 11 THEN 'prod' ELSE 'dev' END, 'dev-flex', 'dev-flex', CASE n WHEN 9 THEN 'rare' ELSE 'person-' || n % 20 END,
                    TIMESTAMPTZ '2025-01-01 00:00:00Z' + n * interval '1 minute',
                    CASE WHEN n = {{SessionCount}} THEN 'executing' WHEN n = 5 THEN 'paused' WHEN n IN (6, 8) THEN 'cancelled' ELSE 'completed' END,
                    n IN ({{SessionCount}}, 5), CASE WHEN n IN ({{SessionCount}}, 12) THEN 'w-rare' ELSE 'w-' || n % 4 END, 1, '\x00', 0, now(),
                    CASE WHEN n = 13 THEN 'hook' WHEN n % 2 = 0 THEN 'schedule' END, CASE WHEN n = 13 OR n % 2 = 0 THEN 'x' END
                FROM generate_series(1, {{SessionCount}}) n;
                INSERT INTO credential_leases (lease_id, tenant_id, credential_id, credential_version, source, session_id, step_number, attempt, is_rollback,
                    assignment_id, worker_id, state, ttl_s, granted_at, expires_at, ended_at)
                SELECT n, 'years', 'c', 1, 'sealed', n, 1, 1, false, 'a', 'w', CASE WHEN n % 5000 = 0 THEN 'expired' ELSE 'revoked' END, 60, now(), now(), now()
                FROM generate_series(1, 20000) n;
                ANALYZE execution_sessions; ANALYZE credential_leases
                """);
        }

        public ValueTask DisposeAsync() => _fixture.DisposeAsync();

        internal Task VacuumSessionsAsync() => _fixture.QueryScalarAsync("VACUUM execution_sessions");

        /// <summary>Returns the number of pages that the statement reads from memory or disk.</summary>
        internal async Task<long> CountPagesReadAsync(NpgsqlBatchCommand command)
        {
            command.CommandText = "EXPLAIN (ANALYZE, BUFFERS, TIMING OFF, FORMAT JSON) " + command.CommandText;
            var plan = await Storage.Database.QueryAsTenantAsync(Tenant, command, async (reader, token) =>
            {
                await reader.ReadAsync(token);
                return reader.GetString(0);
            }, default);
            using var document = JsonDocument.Parse(plan);
            var root = document.RootElement[0].GetProperty("Plan");
            return root.GetProperty("Shared Hit Blocks").GetInt64() + root.GetProperty("Shared Read Blocks").GetInt64();
        }
    }
}
