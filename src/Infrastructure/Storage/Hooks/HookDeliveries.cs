using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>
/// Stores webhook deliveries and the runs that their alerts started. Each hook retains its newest <see cref="MaxKept"/> deliveries.
/// Deliveries and run links expire after <see cref="Lifetime"/>.
/// </summary>
internal sealed class HookDeliveries(DatabaseReads database)
{
    internal const int MaxKept = 1000;
    internal static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    // Ended alerts are remembered to detect firing notifications that arrive late. Those arrive within hours, after which senders stop
    // retrying.
    private const int MaxEnds = 10_000;
    private static readonly TimeSpan EndLifetime = TimeSpan.FromDays(1);

    private const string Columns = "delivery_id, record::text, body";

    // Active runs are counted in the sessions table, so that runs started before the hook was deleted and recreated are included.
    private const string SelectHistory = """
        SELECT (SELECT count(*) FROM hook_runs WHERE hook_id = $1 AND started_at > $2),
            (SELECT count(*) FROM execution_sessions WHERE tenant_id = $3 AND live AND source = 'hook' AND source_name = $4),
            r.fingerprint, r.starts_at, r.session_id, r.started_at, r.resolved_at, r.live, r.heard_at
        FROM (SELECT 1) one LEFT JOIN (
            SELECT h.*, s.live FROM hook_runs h JOIN execution_sessions s USING (session_id) WHERE h.hook_id = $1 AND h.fingerprint = ANY ($5)
        ) r ON true
        ORDER BY r.session_id DESC
        """;

    internal async Task<HookHistory> History(HookQuestion asked)
    {
        var repeated = asked.DeliveryKey is { } key ? await Find(asked.HookId, key) : null;
        if (repeated is not null) return new(repeated, 0, 0, []);
        var command = DatabaseReads.Sql(
            SelectHistory, asked.HookId, asked.Since.UtcDateTime, asked.Tenant.Value, asked.HookName, asked.Fingerprints.ToArray());
        return await database.AsSystemAsync(command, ReadHistory);
    }

    internal async Task<HookDelivery> Keep(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes)
    {
        var (rows, now) = (new HookChangeRows(changes, await Records(hookId, changes)), delivery.ReceivedAt.UtcDateTime);
        var record = JsonSerializer.Serialize(delivery with { Body = null }, WireJson.Options);
        // Nothing is stored if the hook has been deleted in the meantime.
        var command = DatabaseReads.Sql(
            "", hookId, now, deliveryKey, record, delivery.Body ?? "", now - Lifetime, MaxKept, now - EndLifetime, MaxEnds);
        var next = command.Parameters.Count + 1;
        command.CommandText = $"""
            WITH kept AS (
                INSERT INTO hook_deliveries (hook_id, tenant_id, received_at, delivery_key, record, body)
                SELECT $1, tenant_id, $2, $3::text, $4::jsonb, $5 FROM hooks WHERE hook_id = $1
                ON CONFLICT (hook_id, delivery_key) DO NOTHING RETURNING delivery_id
            ), {rows.Statement("SELECT delivery_id FROM kept", ref next)}, old_run AS (
                DELETE FROM hook_runs WHERE hook_id = $1 AND started_at < $6
            ), old_end AS (
                DELETE FROM hook_ends WHERE hook_id = $1 AND (received_at < $8 OR received_at < (
                    SELECT received_at FROM hook_ends WHERE hook_id = $1 ORDER BY received_at DESC OFFSET $9 - 1 LIMIT 1))
            ), old AS (
                DELETE FROM hook_deliveries WHERE hook_id = $1 AND (received_at < $6 OR delivery_id <= (
                    SELECT delivery_id FROM hook_deliveries WHERE hook_id = $1 ORDER BY delivery_id DESC OFFSET $7 - 1 LIMIT 1))
            )
            SELECT delivery_id FROM kept
            """;
        rows.AddParameters(command.Parameters);
        var id = await database.OnceAsync(command, async (reader, token) => await reader.ReadAsync(token) ? reader.GetInt64(0) : 0);
        return delivery with { DeliveryId = id };
    }

    internal async Task Keep(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit)
    {
        var (rows, entries) = (new HookChangeRows(changes, await Records(hookId, changes)), new AuditRows());
        if (audit is not null) entries.Add((0, audit));
        var command = DatabaseReads.Sql("", hookId, now.UtcDateTime);
        var next = command.Parameters.Count + 1;
        command.CommandText = $"""
            WITH {rows.Statement("NULL::bigint", ref next)}, aud AS (
                INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail)
                SELECT h.tenant_id, l.at, l.actor, l.action, l.object, l.outcome, l.ip, l.trace_id, l.detail
                FROM {entries.Unnest("l", ref next)} JOIN hooks h ON h.hook_id = $1
            )
            SELECT 1
            """;
        rows.AddParameters(command.Parameters);
        entries.AddParameters(command.Parameters);
        await database.OnceAsync(command, async (reader, token) => await reader.ReadAsync(token));
        if (audit is not null) database.Changed(audit);
    }

    internal async Task<Page<HookDelivery>> List(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(
            $"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_id < $2 ORDER BY delivery_id DESC LIMIT $3",
            hookId, Cursors.Single(cursor) ?? long.MaxValue, limit + 1);
        var found = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(ReadDelivery), cancellationToken);
        return Cursors.Page(found, limit, d => d, d => Cursors.Of(d.DeliveryId));
    }

    private async Task<HookDelivery?> Find(string hookId, string deliveryKey)
    {
        var command = DatabaseReads.Sql($"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_key = $2", hookId, deliveryKey);
        return (await database.AsSystemAsync(command, DatabaseReads.ListOf(ReadDelivery))).SingleOrDefault();
    }

    /// <summary>Loads the earlier deliveries whose alerts leave the wait queue with these changes.</summary>
    private async Task<IReadOnlyDictionary<long, HookDelivery>> Records(string hookId, HookChanges changes)
    {
        var ids = changes.EndedWaits.Select(e => e.Waiting.DeliveryId).OfType<long>().Distinct().ToArray();
        if (ids.Length == 0) return ImmutableDictionary<long, HookDelivery>.Empty;
        var command = DatabaseReads.Sql($"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_id = ANY ($2)", hookId, ids);
        return (await database.AsSystemAsync(command, DatabaseReads.ListOf(ReadDelivery))).ToDictionary(d => d.DeliveryId);
    }

    private static HookDelivery ReadDelivery(NpgsqlDataReader row) =>
        JsonSerializer.Deserialize<HookDelivery>(row.GetString(1), WireJson.Options)! with { DeliveryId = row.GetInt64(0), Body = row.GetString(2) };

    private static async Task<HookHistory> ReadHistory(NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        var (started, live) = (0, 0);
        var runs = ImmutableArray.CreateBuilder<HookRun>();
        while (await rows.ReadAsync(cancellationToken))
        {
            (started, live) = ((int)rows.GetInt64(0), (int)rows.GetInt64(1));
            if (rows.TextOrNull(2) is not { } fingerprint) continue;
            runs.Add(new(fingerprint, rows.GetString(3), new(rows.GetInt64(4)), new(rows.GetDateTime(5)))
            {
                ResolvedAt = rows.InstantOrNull(6),
                IsLive = rows.GetBoolean(7),
                HeardAt = rows.InstantOrNull(8),
            });
        }

        return new(null, started, live, runs.ToImmutable());
    }
}
