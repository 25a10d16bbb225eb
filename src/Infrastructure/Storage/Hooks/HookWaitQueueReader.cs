using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>Reads a hook's queued alerts and its other background work, such as runs whose alerts have gone silent.</summary>
internal sealed class HookWaitQueueReader(DatabaseExecutor database)
{
    private const string Columns = "w.waiting_id, w.received_at, w.delivery_id, w.alert::text";

    private const string IsRuleCurrentSql =
        "EXISTS (SELECT FROM hooks h, jsonb_array_elements(h.hook -> 'rules') r WHERE h.hook_id = w.hook_id AND r = w.rule)";

    private const string SelectEndedAlertsSql =
        "SELECT fingerprint, starts_at, ended_at FROM hook_ends WHERE hook_id = $1 AND fingerprint = ANY ($2)";

    private const string FromSilentAlertsSql = """
        FROM hook_runs r JOIN execution_sessions s USING (session_id) WHERE r.heard_at < $1 AND r.resolved_at IS NULL AND s.live
        """;

    /// <summary>Returns the history with the waiting and ended alerts added.</summary>
    internal async Task<HookHistory> AddWaitingAndEndedAlertsAsync(HookHistory history, HookHistoryQuery query)
    {
        var fingerprints = query.Fingerprints.ToArray();
        var count = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT count(*)::int FROM hook_waiting WHERE hook_id = $1", query.HookId),
            static async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0);
        var waiting = count == 0 ? [] : await QueryWaitingAlertsAsync(
            $"SELECT {Columns}, true FROM hook_waiting w WHERE w.hook_id = $1 AND w.fingerprint = ANY ($2)", query.HookId, fingerprints);
        var ends = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectEndedAlertsSql, query.HookId, fingerprints),
            DatabaseExecutor.CreateArrayReader(rows => new AlertResolution(rows.GetString(0), rows.GetString(1), rows.GetTimestampOrNull(2))));
        return history with { WaitingCount = count, Waiting = waiting, Resolutions = ends };
    }

    internal async Task<PendingHookWork?> LoadPendingWorkAsync(string hookId, DateTimeOffset silentSince, int limit)
    {
        var hook = await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT tenant_id, hook::text FROM hooks WHERE hook_id = $1", hookId),
            static async (rows, token) => await rows.ReadAsync(token) ? HookStore.ReadHook(rows) : null);
        if (hook is null) return null;
        var waiting = await QueryWaitingAlertsAsync(
            $"SELECT {Columns}, {IsRuleCurrentSql} FROM hook_waiting w WHERE w.hook_id = $1 ORDER BY w.waiting_id LIMIT $2", hookId, limit);
        var silentCommand = DatabaseExecutor.CreateCommand(
            $"SELECT r.fingerprint, r.starts_at, r.session_id, r.started_at, r.heard_at {FromSilentAlertsSql} AND r.hook_id = $2 LIMIT $3",
            silentSince.UtcDateTime, hookId, limit);
        return new(hook, waiting, await database.QueryAsSystemAsync(silentCommand, DatabaseExecutor.CreateArrayReader(
            r => new AlertSession(
                r.GetString(0), r.GetString(1), new(r.GetInt64(2)), new(r.GetDateTime(3)))
            { LastReportedAt = r.GetTimestampOrNull(4) })));
    }

    internal Task<IReadOnlyList<string>> ListHookIdsWithWorkAsync(DateTimeOffset silentSince, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand($"SELECT hook_id FROM hook_waiting UNION SELECT r.hook_id {FromSilentAlertsSql}", silentSince.UtcDateTime),
            DatabaseExecutor.CreateListReader(rows => rows.GetString(0)),
            cancellationToken);

    internal Task<IReadOnlyDictionary<string, int>> CountWaitingByHookAsync(TenantId tenant, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync<IReadOnlyDictionary<string, int>>(
            tenant, DatabaseExecutor.CreateCommand("SELECT hook_id, count(*)::int FROM hook_waiting GROUP BY hook_id"), static async (rows, token) =>
            {
                var counts = new Dictionary<string, int>(StringComparer.Ordinal);
                while (await rows.ReadAsync(token)) counts[rows.GetString(0)] = rows.GetInt32(1);
                return counts;
            }, cancellationToken);

    internal async Task<Page<WaitingAlert>> ListWaitingAlertsAsync(
        TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns}, true FROM hook_waiting w WHERE w.hook_id = $1 AND w.waiting_id > $2 ORDER BY w.waiting_id LIMIT $3",
            hookId, PageCursorCodec.DecodeNumberCursor(cursor) ?? 0, limit + 1);
        var alerts = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateArrayReader(ReadAlert), cancellationToken);
        return PageCursorCodec.CreatePage(alerts, limit, a => a, a => PageCursorCodec.EncodeCursor(a.WaitingId));
    }

    private Task<ImmutableArray<WaitingAlert>> QueryWaitingAlertsAsync(string sql, params IEnumerable<object?> parameters) =>
        database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(sql, parameters), DatabaseExecutor.CreateArrayReader(ReadAlert));

    private static WaitingAlert ReadAlert(NpgsqlDataReader row) => new(
        row.GetInt64(0), new(row.GetDateTime(1)), row.GetInt64OrNull(2), JsonSerializer.Deserialize<RoutedAlert>(row.GetString(3), WireJson.Options)!,
        row.GetBoolean(4));
}
