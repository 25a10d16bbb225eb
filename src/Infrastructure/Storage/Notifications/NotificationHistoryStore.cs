using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>Lists a tenant's notifications and queues them for resending at a user's request.</summary>
internal sealed class NotificationHistoryStore(DatabaseExecutor database, TimeSpan idempotencyLifetime, TimeProvider time) : INotificationLog
{
    private const string Columns = """
        outbox_id, connector, event_type, attempts, created_at, next_attempt_at, delivered_at, dead_at, last_status, last_error,
        payload ->> 'session_id', payload ->> 'approval_id', payload ->> 'ticket_id', payload ->> 'title'
        """;

    private const string SelectPageSql = $"""
        SELECT {Columns} FROM outbox
        WHERE tenant_id = $1 AND outbox_id < $2 AND ($3::text IS NULL OR connector IN ($3, '{NotificationChannel.QueuePrefix}' || $3)) AND ($4 = 'all'
            OR ($4 = 'pending' AND delivered_at IS NULL AND dead_at IS NULL) OR ($4 = 'delivered' AND delivered_at IS NOT NULL) OR ($4 = 'dead' AND dead_at IS NOT NULL))
        ORDER BY outbox_id DESC LIMIT $5
        """;

    private const string RequeueSql = """
        UPDATE outbox SET delivered_at = NULL, dead_at = NULL, attempts = 0, next_attempt_at = $3 WHERE tenant_id = $1 AND outbox_id = $2 RETURNING 1
        """;

    private const string SelectByIdSql = $"SELECT {Columns} FROM outbox WHERE tenant_id = $1 AND outbox_id = $2";

    private const string SelectByKeySql = $"SELECT {Columns} FROM outbox WHERE tenant_id = $1 AND key = $2 AND connector = $3";

    private const string InsertSql = """
        INSERT INTO outbox (tenant_id, key, connector, event_type, payload, created_at, next_attempt_at) VALUES ($1, $2, $3, $4, $5::json, $6, $6)
        ON CONFLICT (key, connector) DO NOTHING RETURNING 1
        """;

    private const string CountSql = """
        SELECT connector, (count(*) FILTER (WHERE delivered_at IS NULL AND dead_at IS NULL AND created_at <= $2))::int, count(dead_at)::int, max(delivered_at)
        FROM outbox WHERE tenant_id = $1 GROUP BY connector
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<Page<NotificationView>> ListNotificationsAsync(
        TenantId tenant,
        string state,
        string? provider,
        int limit,
        string? cursor,
        CancellationToken cancellationToken
    )
    {
        var command = DatabaseExecutor.CreateCommand(
            SelectPageSql, tenant.Value, PageCursorCodec.DecodeNumberCursor(cursor) ?? long.MaxValue, provider, state, limit + 1);
        var items = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadNotification), cancellationToken);
        return PageCursorCodec.CreatePage(items, limit, n => n, n => PageCursorCodec.EncodeCursor(n.NotificationId));
    }

    public async Task<NotificationView?> ResendNotificationAsync(
        TenantId tenant, long id, AuditEntry audit, IdempotencyMark? mark, Func<NotificationView, Task<string>> formatResponse,
        CancellationToken cancellationToken)
    {
        var items = await database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectByIdSql, tenant.Value, id),
            DatabaseExecutor.CreateListReader(ReadNotification), cancellationToken);
        if (items.Count == 0) return null;
        var now = time.GetUtcNow();
        var requeued = items[0] with { State = "pending", Attempts = 0, NextAttemptAt = now, DeliveredAt = null, DeadAt = null };
        var cachedResponse = mark is null
            ? null
            : new IdempotentResponseRow(
                new IdempotencyRecord(mark.Key, mark.Route, mark.BodyDigest, 200, null, null, await formatResponse(requeued), null),
                now - idempotencyLifetime);
        var outcome = await _write.ExecuteWriteAsync(
            tenant.Value, RequeueSql, [tenant.Value, id, now.UtcDateTime], [audit], cachedResponse: cachedResponse);
        if (outcome == AppendOutcome.Unavailable) throw new StoreUnavailableException("Could not save the change to the database.");
        return outcome == AppendOutcome.Committed ? requeued : null;
    }

    public async Task<IReadOnlyList<DeliveryCounts>> CountDeliveriesAsync(TenantId tenant, CancellationToken cancellationToken) =>
        await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(CountSql, tenant.Value, time.GetUtcNow().UtcDateTime),
            DatabaseExecutor.CreateListReader(r => new DeliveryCounts(r.GetString(0), r.GetInt32(1), r.GetInt32(2), r.GetTimestampOrNull(3))),
            cancellationToken);

    public async Task<NotificationView> QueueTestNotificationAsync(
        string connector, string key, string payloadJson, AuditEntry audit, CancellationToken cancellationToken)
    {
        var tenant = audit.Tenant;
        await _write.TrySaveAsync(
            tenant.Value, InsertSql, [tenant.Value, key, connector, NotificationEventTypes.Test, payloadJson, audit.At.UtcDateTime], [audit]);
        var items = await database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectByKeySql, tenant.Value, key, connector),
            DatabaseExecutor.CreateListReader(ReadNotification), cancellationToken);
        return items[0];
    }

    private static NotificationView ReadNotification(NpgsqlDataReader reader)
    {
        var (deliveredAt, deadAt) = (reader.GetTimestampOrNull(6), reader.GetTimestampOrNull(7));
        return new()
        {
            NotificationId = reader.GetInt64(0),
            Connector = reader.GetString(1).Replace(NotificationChannel.QueuePrefix, "", StringComparison.Ordinal),
            Event = reader.GetString(2),
            State = deliveredAt is not null ? "delivered" : deadAt is not null ? "dead" : "pending",
            Attempts = reader.GetInt32(3),
            CreatedAt = new(reader.GetDateTime(4)),
            NextAttemptAt = deliveredAt is null && deadAt is null ? new(reader.GetDateTime(5)) : null,
            DeliveredAt = deliveredAt,
            DeadAt = deadAt,
            LastStatus = reader.GetInt32OrNull(8),
            LastError = reader.GetStringOrNull(9),
            SessionId = long.TryParse(reader.GetStringOrNull(10), CultureInfo.InvariantCulture, out var session) ? new SessionId(session) : null,
            ApprovalId = reader.GetStringOrNull(11) is { } approval ? new ApprovalId(approval) : null,
            TicketId = reader.GetStringOrNull(12),
            Title = reader.GetStringOrNull(13),
        };
    }
}
