using System.Text.Json.Nodes;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Search;

/// <summary>Adds the reasons and headlines of runs, and the names that they changed, to the search index.</summary>
internal sealed class RunIndexer(DatabaseExecutor database, Func<string, string> maskSecrets)
{
    private const int MaxBackfillRuns = 500;
    private const int MaxBackfillEvents = 20_000;

    // Does for earlier runs what the triggers do for new ones. The lock gives each server a batch of its own.
    private const string QueueEarlierRunsSql = $"""
        WITH runs AS (
            SELECT * FROM (
                SELECT s.*, sum(last_event_seq) OVER (ORDER BY session_id DESC) - last_event_seq AS earlier_events FROM (
                    SELECT session_id, tenant_id, last_event_seq, source_reason IS NOT NULL AND source <> 'schedule' AS has_reason
                    FROM execution_sessions WHERE session_id <= (SELECT next_session_id FROM run_search_backfill FOR UPDATE)
                    ORDER BY session_id DESC LIMIT $1) s
            ) sized WHERE earlier_events < $2
        ), queued AS (
            INSERT INTO unindexed_events
            SELECT session_id, 0, tenant_id FROM runs WHERE has_reason
            UNION ALL SELECT session_id, event_id, tenant_id FROM execution_events
            WHERE session_id = ANY (ARRAY(SELECT session_id FROM runs)) AND event_type IN ('{EventTypes.StepFileChanged}', '{EventTypes.StepRowsChanged}')
            ON CONFLICT DO NOTHING
        )
        UPDATE run_search_backfill SET next_session_id = (SELECT min(session_id) - 1 FROM runs) WHERE EXISTS (SELECT FROM runs) RETURNING 1
        """;

    private const string SelectBatchSql = """
        SELECT u.session_id, u.event_id, u.tenant_id, coalesce(e.payload::text, CASE u.event_id WHEN 0 THEN s.source_reason ELSE s.headline END)
        FROM (SELECT * FROM unindexed_events ORDER BY session_id DESC LIMIT 1000) u
        LEFT JOIN execution_events e ON e.session_id = u.session_id AND e.event_id = u.event_id
        LEFT JOIN execution_sessions s ON s.session_id = u.session_id AND u.event_id <= 0
        """;

    // A tsvector holds at most 1 MB. The order prevents deadlocks between servers.
    private const string UpsertSql = """
        INSERT INTO run_search AS r (session_id, tenant_id, terms)
        SELECT session_id, tenant_id, array_to_tsvector(string_to_array(terms, E'\n'))
        FROM unnest($1::bigint[], $2::text[], $3::text[]) AS n (session_id, tenant_id, terms) ORDER BY 1
        ON CONFLICT (session_id) DO UPDATE SET terms = r.terms || excluded.terms WHERE octet_length(r.terms::text) < 100000
        """;

    private const string DequeueSql =
        "DELETE FROM unindexed_events WHERE (session_id, event_id) IN (SELECT * FROM unnest($1::bigint[], $2::bigint[]))";

    /// <summary>Indexes one batch of the runs that predate the index, newest first. Returns false if none were left.</summary>
    internal async Task<bool> TryBackfillAsync(CancellationToken cancellationToken)
    {
        var queue = DatabaseExecutor.CreateCommand(QueueEarlierRunsSql, MaxBackfillRuns, MaxBackfillEvents);
        if (!await database.QueryAsSystemAsync(queue, (rows, token) => rows.ReadAsync(token), cancellationToken)) return false;
        await IndexAllAsync(cancellationToken);
        return true;
    }

    internal async Task IndexAllAsync(CancellationToken cancellationToken)
    {
        var read = DatabaseExecutor.CreateListReader(row => new Entry(row.GetInt64(0), row.GetInt64(1), row.GetString(2), row.GetStringOrNull(3)));
        while (await database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(SelectBatchSql), read, cancellationToken) is [_, ..] entries)
        {
            var runs = entries.GroupBy(entry => (entry.Run, entry.Tenant)).ToList();
            var texts = runs.Select(run => maskSecrets(string.Join('\n', run.Select(ReadText).Distinct(StringComparer.Ordinal))));
            var terms = texts.Select(text => string.Join('\n', PlanSearchTerms.ListRunTerms(text))).ToArray();
            await database.ExecuteBatchAsync(
                cancellationToken,
                DatabaseExecutor.CreateCommand(UpsertSql, runs.ConvertAll(run => run.Key.Run), runs.ConvertAll(run => run.Key.Tenant), terms),
                DatabaseExecutor.CreateCommand(DequeueSql, entries.Select(e => e.Run).ToArray(), entries.Select(e => e.Event).ToArray()));
        }
    }

    private static string ReadText(Entry entry)
    {
        if (entry.Event <= 0 || entry.Content is null) return entry.Content ?? "";
        var payload = JsonNode.Parse(entry.Content)!;
        return $"{payload["change"]?["path"] ?? payload["row_change"]?["table"]}";
    }

    private sealed record Entry(long Run, long Event, string Tenant, string? Content);
}
