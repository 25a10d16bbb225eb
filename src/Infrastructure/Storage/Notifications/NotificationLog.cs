using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>Lists a tenant's notifications and queues them for resending at a user's request.</summary>
internal sealed class NotificationLog(DatabaseReads database, TimeSpan keysLifetime, TimeProvider time) : INotificationLog
{
    private const string Columns = """
        outbox_id, connector, event_type, attempts, created_at, next_attempt_at, delivered_at, dead_at, last_status, last_error,
        payload ->> 'session_id', payload ->> 'approval_id', payload ->> 'ticket_id', payload ->> 'title'
        """;

    private const string Select = $"""
        SELECT {Columns} FROM outbox
        WHERE tenant_id = $1 AND outbox_id < $2 AND ($3::text IS NULL OR connector = $3) AND ($4 = 'all'
            OR ($4 = 'pending' AND delivered_at IS NULL AND dead_at IS NULL) OR ($4 = 'delivered' AND delivered_at IS NOT NULL) OR ($4 = 'dead' AND dead_at IS NOT NULL))
        ORDER BY outbox_id DESC LIMIT $5
        """;

    private const string Revive = """
        UPDATE outbox SET delivered_at = NULL, dead_at = NULL, attempts = 0, next_attempt_at = $3 WHERE tenant_id = $1 AND outbox_id = $2 RETURNING 1
        """;

    private const string One = $"SELECT {Columns} FROM outbox WHERE tenant_id = $1 AND outbox_id = $2";

    private readonly FencedWrite _write = new(database);

    public async Task<Page<NotificationView>> List(
        TenantId tenant,
        string state,
        string? connector,
        int limit,
        string? cursor,
        CancellationToken cancellationToken
    )
    {
        var command = DatabaseReads.Sql(Select, tenant.Value, Cursors.Single(cursor) ?? long.MaxValue, connector, state, limit + 1);
        var items = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken);
        return Cursors.Page(items, limit, n => n, n => Cursors.Of(n.NotificationId));
    }

    public async Task<NotificationView?> Resend(
        TenantId tenant, long id, AuditEntry audit, IdempotencyMark? mark, Func<NotificationView, string> answer, CancellationToken cancellationToken)
    {
        var items = await database.AsTenantAsync(tenant, DatabaseReads.Sql(One, tenant.Value, id), DatabaseReads.ListOf(Read), cancellationToken);
        if (items.Count == 0) return null;
        var now = time.GetUtcNow();
        var after = items[0] with { State = "pending", Attempts = 0, NextAttemptAt = now, DeliveredAt = null, DeadAt = null };
        var kept = mark is null
            ? null
            : new KeptAnswer(new IdempotencyRecord(mark.Key, mark.Route, mark.BodyDigest, 200, null, null, answer(after), null), now - keysLifetime);
        var outcome = await _write.RunAsync(tenant.Value, Revive, [tenant.Value, id, now.UtcDateTime], [audit], kept: kept);
        if (outcome == AppendOutcome.Unavailable) throw new StoreUnavailableException("Could not save the change to the database.");
        return outcome == AppendOutcome.Committed ? after : null;
    }

    private static NotificationView Read(NpgsqlDataReader reader)
    {
        var (delivered, dead) = (reader.InstantOrNull(6), reader.InstantOrNull(7));
        return new()
        {
            NotificationId = reader.GetInt64(0),
            Connector = reader.GetString(1),
            Event = reader.GetString(2),
            State = delivered is not null ? "delivered" : dead is not null ? "dead" : "pending",
            Attempts = reader.GetInt32(3),
            CreatedAt = new(reader.GetDateTime(4)),
            NextAttemptAt = delivered is null && dead is null ? new(reader.GetDateTime(5)) : null,
            DeliveredAt = delivered,
            DeadAt = dead,
            LastStatus = reader.IntegerOrNull(8),
            LastError = reader.TextOrNull(9),
            SessionId = long.TryParse(reader.TextOrNull(10), CultureInfo.InvariantCulture, out var session) ? new SessionId(session) : null,
            ApprovalId = reader.TextOrNull(11) is { } approval ? new ApprovalId(approval) : null,
            TicketId = reader.TextOrNull(12),
            Title = reader.TextOrNull(13),
        };
    }
}
