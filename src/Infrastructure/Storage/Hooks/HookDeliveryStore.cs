using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Operations;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>
/// Stores webhook deliveries and the runs that their alerts started. Each hook retains its newest <see cref="MaxDeliveriesPerHook"/> deliveries.
/// Deliveries and run links expire after <see cref="Lifetime"/>.
/// </summary>
internal sealed class HookDeliveryStore(DatabaseExecutor database)
{
    internal const int MaxDeliveriesPerHook = 1000;
    internal static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    // Ended alerts are remembered to detect firing notifications that arrive late. Those arrive within hours, after which senders stop
    // retrying.
    private const int MaxEndedAlerts = 10_000;
    private static readonly TimeSpan EndedAlertLifetime = TimeSpan.FromDays(1);

    private const string Columns = "delivery_id, record::text, body";

    // Active runs are counted in the sessions table, so that runs started before the hook was deleted and recreated are included.
    private const string SelectHistorySql = $"""
        SELECT (SELECT count(*) FROM hook_runs WHERE hook_id = $1 AND started_at > $2
                AND started_at < $2 + {ClockWatch.MaxSmallCorrectionSql}),
            (SELECT count(*) FROM execution_sessions WHERE tenant_id = $3 AND live AND source = 'hook' AND source_name = $4),
            r.fingerprint, r.starts_at, r.session_id, r.started_at, r.resolved_at, r.live, r.heard_at
        FROM (SELECT 1) one LEFT JOIN (
            SELECT h.*, s.live FROM hook_runs h JOIN execution_sessions s USING (session_id) WHERE h.hook_id = $1 AND h.fingerprint = ANY ($5)
        ) r ON true
        ORDER BY r.session_id DESC
        """;

    internal async Task<HookHistory> LoadHistoryAsync(HookHistoryQuery query)
    {
        var duplicate = query.DeliveryKey is { } key ? await FindByDeliveryKeyAsync(query.HookId, key) : null;
        if (duplicate is not null) return new(duplicate, 0, 0, []);
        var command = DatabaseExecutor.CreateCommand(
            SelectHistorySql, query.HookId, query.Since.UtcDateTime, query.Tenant.Value, query.HookName, query.Fingerprints.ToArray());
        return await database.QueryAsSystemAsync(command, ReadHistoryAsync);
    }

    internal async Task<HookDelivery> SaveDeliveryAsync(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes)
    {
        var (rows, now) = (new HookChangeSqlBuilder(changes, await LoadAffectedDeliveriesAsync(hookId, changes)), delivery.ReceivedAt.UtcDateTime);
        var record = JsonSerializer.Serialize(delivery with { Body = null }, WireJson.Options);
        // Nothing is stored if the hook has been deleted in the meantime.
        var command = DatabaseExecutor.CreateCommand(
            "", hookId, now, deliveryKey, record, delivery.Body ?? "", now - Lifetime, MaxDeliveriesPerHook, now - EndedAlertLifetime,
            MaxEndedAlerts);
        var nextParameter = command.Parameters.Count + 1;
        command.CommandText = $"""
            WITH kept AS (
                INSERT INTO hook_deliveries (hook_id, tenant_id, received_at, delivery_key, record, body)
                SELECT $1, tenant_id, $2, $3::text, $4::jsonb, $5 FROM hooks WHERE hook_id = $1
                ON CONFLICT (hook_id, delivery_key) DO NOTHING RETURNING delivery_id
            ), {rows.BuildCtes("SELECT delivery_id FROM kept", ref nextParameter)}, old_run AS (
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
        var id = await database.ExecuteOnceAsync(command, async (reader, token) => await reader.ReadAsync(token) ? reader.GetInt64(0) : 0);
        return delivery with { DeliveryId = id };
    }

    internal async Task SaveChangesAsync(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit)
    {
        var (rows, auditRows) = (new HookChangeSqlBuilder(changes, await LoadAffectedDeliveriesAsync(hookId, changes)), new AuditRowSet());
        if (audit is not null) auditRows.Add((0, audit));
        var command = DatabaseExecutor.CreateCommand("", hookId, now.UtcDateTime);
        var nextParameter = command.Parameters.Count + 1;
        command.CommandText = $"""
            WITH {rows.BuildCtes("NULL::bigint", ref nextParameter)}, aud AS (
                INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail)
                SELECT h.tenant_id, l.at, l.actor, l.action, l.object, l.outcome, l.ip, l.trace_id, l.detail
                FROM {auditRows.BuildUnnestSql("l", ref nextParameter)} JOIN hooks h ON h.hook_id = $1
            )
            SELECT 1
            """;
        rows.AddParameters(command.Parameters);
        auditRows.AddParameters(command.Parameters);
        await database.ExecuteOnceAsync(command, async (reader, token) => await reader.ReadAsync(token));
        if (audit is not null) database.NotifyChanged(audit);
    }

    internal async Task<Page<HookDelivery>> ListDeliveriesAsync(
        TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_id < $2 ORDER BY delivery_id DESC LIMIT $3",
            hookId, PageCursorCodec.DecodeNumberCursor(cursor) ?? long.MaxValue, limit + 1);
        var deliveries = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadDelivery), cancellationToken);
        return PageCursorCodec.CreatePage(deliveries, limit, d => d, d => PageCursorCodec.EncodeCursor(d.DeliveryId));
    }

    private async Task<HookDelivery?> FindByDeliveryKeyAsync(string hookId, string deliveryKey)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_key = $2", hookId, deliveryKey);
        return (await database.QueryAsSystemAsync(command, DatabaseExecutor.CreateListReader(ReadDelivery))).SingleOrDefault();
    }

    /// <summary>Loads the earlier deliveries whose alerts leave the wait queue with these changes.</summary>
    private async Task<IReadOnlyDictionary<long, HookDelivery>> LoadAffectedDeliveriesAsync(string hookId, HookChanges changes)
    {
        var ids = changes.DequeuedAlerts.Select(e => e.Waiting.DeliveryId).OfType<long>().Distinct().ToArray();
        if (ids.Length == 0) return ImmutableDictionary<long, HookDelivery>.Empty;
        var command = DatabaseExecutor.CreateCommand(
            $"SELECT {Columns} FROM hook_deliveries WHERE hook_id = $1 AND delivery_id = ANY ($2)", hookId, ids);
        return (await database.QueryAsSystemAsync(command, DatabaseExecutor.CreateListReader(ReadDelivery))).ToDictionary(d => d.DeliveryId);
    }

    private static HookDelivery ReadDelivery(NpgsqlDataReader row) =>
        JsonSerializer.Deserialize<HookDelivery>(row.GetString(1), WireJson.Options)! with { DeliveryId = row.GetInt64(0), Body = row.GetString(2) };

    private static async Task<HookHistory> ReadHistoryAsync(NpgsqlDataReader rows, CancellationToken cancellationToken)
    {
        var (startedCount, activeCount) = (0, 0);
        var sessions = ImmutableArray.CreateBuilder<AlertSession>();
        while (await rows.ReadAsync(cancellationToken))
        {
            (startedCount, activeCount) = ((int)rows.GetInt64(0), (int)rows.GetInt64(1));
            var fingerprint = rows.GetStringOrNull(2);
            if (fingerprint is null) continue;
            sessions.Add(new(fingerprint, rows.GetString(3), new(rows.GetInt64(4)), new(rows.GetDateTime(5)))
            {
                ResolvedAt = rows.GetTimestampOrNull(6),
                IsActive = rows.GetBoolean(7),
                LastReportedAt = rows.GetTimestampOrNull(8),
            });
        }

        return new(null, startedCount, activeCount, sessions.ToImmutable());
    }
}
