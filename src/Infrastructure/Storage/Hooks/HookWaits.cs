using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>Reads a hook's queued alerts and its other background work, such as runs whose alerts have gone silent.</summary>
internal sealed class HookWaits(DatabaseReads database)
{
    private const string Columns = "w.waiting_id, w.received_at, w.delivery_id, w.alert::text";

    private const string IsRuleCurrent =
        "EXISTS (SELECT FROM hooks h, jsonb_array_elements(h.hook -> 'rules') r WHERE h.hook_id = w.hook_id AND r = w.rule)";

    private const string SelectEnds = "SELECT fingerprint, starts_at, ended_at FROM hook_ends WHERE hook_id = $1 AND fingerprint = ANY ($2)";

    private const string SelectSilent = """
        FROM hook_runs r JOIN execution_sessions s USING (session_id) WHERE r.heard_at < $1 AND r.resolved_at IS NULL AND s.live
        """;

    /// <summary>Returns the history with the waiting and ended alerts added.</summary>
    internal async Task<HookHistory> Complete(HookHistory history, HookQuestion asked)
    {
        var fingerprints = asked.Fingerprints.ToArray();
        var count = await database.AsSystemAsync(
            DatabaseReads.Sql("SELECT count(*)::int FROM hook_waiting WHERE hook_id = $1", asked.HookId),
            static async (rows, token) => await rows.ReadAsync(token) ? rows.GetInt32(0) : 0);
        var waiting = count == 0 ? [] : await Read(
            $"SELECT {Columns}, true FROM hook_waiting w WHERE w.hook_id = $1 AND w.fingerprint = ANY ($2)", asked.HookId, fingerprints);
        var ends = await database.AsSystemAsync(
            DatabaseReads.Sql(SelectEnds, asked.HookId, fingerprints),
            DatabaseReads.ArrayOf(rows => new AlertEnd(rows.GetString(0), rows.GetString(1), rows.InstantOrNull(2))));
        return history with { WaitingCount = count, Waiting = waiting, Ends = ends };
    }

    internal async Task<HookWork?> Work(string hookId, DateTimeOffset silentSince, int limit)
    {
        var hook = await database.AsSystemAsync(
            DatabaseReads.Sql("SELECT tenant_id, hook::text FROM hooks WHERE hook_id = $1", hookId),
            static async (rows, token) => await rows.ReadAsync(token) ? HookStore.ReadHook(rows) : null);
        if (hook is null) return null;
        var waiting = await Read(
            $"SELECT {Columns}, {IsRuleCurrent} FROM hook_waiting w WHERE w.hook_id = $1 ORDER BY w.waiting_id LIMIT $2", hookId, limit);
        var silent = DatabaseReads.Sql(
            $"SELECT r.fingerprint, r.starts_at, r.session_id, r.started_at, r.heard_at {SelectSilent} AND r.hook_id = $2 LIMIT $3",
            silentSince.UtcDateTime, hookId, limit);
        return new(hook, waiting, await database.AsSystemAsync(silent, DatabaseReads.ArrayOf(
            r => new HookRun(r.GetString(0), r.GetString(1), new(r.GetInt64(2)), new(r.GetDateTime(3))) { HeardAt = r.InstantOrNull(4) })));
    }

    internal Task<IReadOnlyList<string>> WithWork(DateTimeOffset silentSince, CancellationToken cancellationToken) =>
        database.AsSystemAsync(
            DatabaseReads.Sql($"SELECT hook_id FROM hook_waiting UNION SELECT r.hook_id {SelectSilent}", silentSince.UtcDateTime),
            DatabaseReads.ListOf(rows => rows.GetString(0)),
            cancellationToken);

    internal Task<IReadOnlyDictionary<string, int>> Counts(TenantId tenant, CancellationToken cancellationToken) =>
        database.AsTenantAsync<IReadOnlyDictionary<string, int>>(
            tenant, DatabaseReads.Sql("SELECT hook_id, count(*)::int FROM hook_waiting GROUP BY hook_id"), static async (rows, token) =>
            {
                var counts = new Dictionary<string, int>(StringComparer.Ordinal);
                while (await rows.ReadAsync(token)) counts[rows.GetString(0)] = rows.GetInt32(1);
                return counts;
            }, cancellationToken);

    internal async Task<Page<WaitingAlert>> List(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(
            $"SELECT {Columns}, true FROM hook_waiting w WHERE w.hook_id = $1 AND w.waiting_id > $2 ORDER BY w.waiting_id LIMIT $3",
            hookId, Cursors.Single(cursor) ?? 0, limit + 1);
        var found = await database.AsTenantAsync(tenant, command, DatabaseReads.ArrayOf(ReadAlert), cancellationToken);
        return Cursors.Page(found, limit, a => a, a => Cursors.Of(a.WaitingId));
    }

    private Task<ImmutableArray<WaitingAlert>> Read(string sql, params IEnumerable<object?> parameters) =>
        database.AsSystemAsync(DatabaseReads.Sql(sql, parameters), DatabaseReads.ArrayOf(ReadAlert));

    private static WaitingAlert ReadAlert(NpgsqlDataReader row) => new(
        row.GetInt64(0), new(row.GetDateTime(1)), row.BigintOrNull(2), JsonSerializer.Deserialize<RoutedAlert>(row.GetString(3), WireJson.Options)!,
        row.GetBoolean(4));
}
