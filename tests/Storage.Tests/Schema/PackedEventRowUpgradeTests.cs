using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>
/// Tests the upgrade from format 6: packed event rows become one row per event, and session heads become a position in the session's row.
/// </summary>
public sealed class PackedEventRowUpgradeTests
{
    private const string EventColumnsSql = "concat_ws('|', session_id, event_id, tenant_id, step_number, event_type, payload, actor, worker_id, trace_id, created_at, hash)";
    private const string PositionColumnsSql = "concat_ws('|', session_id, last_event_seq, head_hash, current_step, updated_at, deadline_at)";
    private const string PackedSessionsSql = "SELECT DISTINCT session_id::text FROM execution_events WHERE followers IS NOT NULL";

    [Fact]
    public async Task Open_Format6Database_PreservesEventsAndPositions()
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(6));
        (await database.ReadFirstColumnAsync(PackedSessionsSql)).ShouldNotBeEmpty();
        (await database.ReadFirstColumnAsync("SELECT session_id::text FROM session_heads")).ShouldNotBeEmpty();
        var events = await database.ReadFirstColumnAsync($"SELECT {EventColumnsSql} FROM every_event ORDER BY 1");
        var positions = await database.ReadFirstColumnAsync($"SELECT {PositionColumnsSql} FROM session_positions ORDER BY 1");

        await using var storage = await OpenStorageAsync(database);

        foreach (var source in new[] { "execution_events", "every_event" })
            (await database.ReadFirstColumnAsync($"SELECT {EventColumnsSql} FROM {source} ORDER BY 1")).ShouldBe(events);
        foreach (var source in new[] { "execution_sessions", "session_positions" })
            (await database.ReadFirstColumnAsync($"SELECT {PositionColumnsSql} FROM {source} ORDER BY 1")).ShouldBe(positions);
        foreach (var session in (await storage.Sessions.ListSessionsAsync(Tenant, new(), default)).Items)
            (await storage.ChainVerifier.FindChainBreakAsync(session.SessionId)).ShouldBeNull();
    }

    [Fact]
    public async Task Splitter_Backlog_StaysReadableUntilSplitInBackground()
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(6));
        var layout = await SchemaMigrator.ApplyMigrationsAsync(
            database.OwnerConnectionString, SchemaMigrator.EmbeddedMigrations, NullLogger.Instance, default);
        await database.ExecuteAsync("DELETE FROM shared_row_backlog");
        await using var storage = await OpenStorageAsync(database);
        var all = await storage.Sessions.ReadEventsAsync(Tenant, new(1), 0, 1000, 1 << 20, default);
        all.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, all.Length).Select(n => (long)n));
        for (var since = 0; since < all.Length; since++)
            (await storage.Sessions.ReadEventsAsync(Tenant, new(1), since, 1, 1 << 20, default))
                .ShouldHaveSingleItem().Payload.ShouldBe(all[since].Payload);
        await AssertStepEventsCompleteAsync(storage, all);
        (await database.ReadFirstColumnAsync(PackedSessionsSql)).ShouldContain("1");
        // Add newer sessions to use up the batches that run at startup.
        await database.ExecuteAsync($"""
            INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, validation_mode,
                environment, environment_profile, sandbox_profile, requested_by, created_at, state, live, last_event_seq, head_hash,
                assignment_retry_count, updated_at)
            SELECT 100 + n, 'other', 't', 'r', 1, 'd', 'p', 'per_step', 'dev', 'dev-flex', 'dev-flex', 'ann', now(), 'completed', false, 0, '', 0, now()
            FROM generate_series(1, {PackedEventRowSplitter.MaxSessionsPerBatch * PackedEventRowSplitter.MaxBatchesAtStart}) n;
            INSERT INTO shared_row_backlog SELECT max(session_id) FROM execution_sessions
            """);

        await using var splitter = await PackedEventRowSplitter.StartAsync(
            database.OwnerConnectionString, layout, NullLogger.Instance, TimeProvider.System, default);
        await splitter.Completion.WaitAsync(TimeSpan.FromMinutes(2));

        (await database.ReadFirstColumnAsync(PackedSessionsSql)).ShouldBeEmpty();
        (await storage.ChainVerifier.FindChainBreakAsync(new(1))).ShouldBeNull();
    }

    [Theory]
    [InlineData("'no event'")]
    [InlineData("followers || E'\\n' || followers")]
    public async Task F06_Open_DamagedPackedRow_ChainBreakStaysDetectable(string followers)
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(6));
        await database.ExecuteAsync($"UPDATE execution_events SET followers = {followers} WHERE session_id = 2 AND event_id = 1");

        await using var storage = await OpenStorageAsync(database);

        (await storage.ChainVerifier.FindChainBreakAsync(new(2))).ShouldNotBeNull();
        (await database.ReadFirstColumnAsync(PackedSessionsSql)).ShouldBe(["2"]);
    }

    private static async Task AssertStepEventsCompleteAsync(PostgresStorage storage, IReadOnlyList<StoredEvent> all)
    {
        var steps = all.Where(e => e.StepNumber is not null).GroupBy(e => e.StepNumber!.Value).ToList();
        steps.ShouldNotBeEmpty();
        foreach (var step in steps)
        {
            var ids = new List<long>();
            while (await storage.Sessions.ReadStepEventsAsync(Tenant, new(1), step.Key, ids.LastOrDefault(), 1, default) is [var next])
                ids.Add(next.EventId);
            ids.ShouldBe(step.Select(e => e.EventId));
        }
    }

    private static Task<PostgresStorage> OpenStorageAsync(TestDatabase database) =>
        PostgresStorage.OpenAsync(database.OwnerConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);
}
