using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// The sender's view of the notification outbox. Claiming a row postpones its next attempt until the claim expires, so the row becomes due
/// again under the same ID if the sender dies. Claims use <c>SKIP LOCKED</c> so that several servers can share the work.
/// </summary>
internal sealed class NotificationOutboxStore(DatabaseExecutor database) : INotificationStore
{
    private const string ClaimDueSql = """
        UPDATE outbox o SET attempts = o.attempts + 1, next_attempt_at = $4
        FROM (
            SELECT outbox_id FROM outbox
            WHERE connector = $1 AND delivered_at IS NULL AND dead_at IS NULL AND next_attempt_at <= $2
                AND ($5::text IS NULL OR tenant_id = $5)
            ORDER BY next_attempt_at, outbox_id LIMIT $3 FOR UPDATE SKIP LOCKED
        ) due
        WHERE o.outbox_id = due.outbox_id
        RETURNING o.outbox_id, o.tenant_id, o.event_type, o.payload, o.attempts, o.created_at, o.progress
        """;

    private const string SelectDueChannelsSql = $"""
        SELECT DISTINCT tenant_id, connector FROM outbox
        WHERE delivered_at IS NULL AND dead_at IS NULL AND next_attempt_at <= $1 AND starts_with(connector, '{NotificationChannel.QueuePrefix}')
        """;

    private const string MarkDeliveredSql = """
        UPDATE outbox SET delivered_at = $3, last_status = $4, last_error = $5::text WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL
        """;

    private const string MarkFailedSql = """
        UPDATE outbox SET next_attempt_at = coalesce($5::timestamptz, next_attempt_at),
            dead_at = CASE WHEN $5::timestamptz IS NULL THEN $6::timestamptz END,
            last_status = $3::integer, last_error = $4, progress = coalesce($7::text, progress)
        WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL AND dead_at IS NULL
        """;

    // Resetting the creation time keeps the wait out of the metric for undelivered notifications.
    private const string PostponeSql = """
        UPDATE outbox SET attempts = attempts - 1, created_at = $3, next_attempt_at = $3
        WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL AND dead_at IS NULL
        """;

    private const string DiscardSql = "DELETE FROM outbox WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL";

    private const string DeadLetterOrphansSql = $"""
        UPDATE outbox SET dead_at = $2, last_error = 'no connector of this name is configured any more'
        WHERE delivered_at IS NULL AND dead_at IS NULL AND connector <> ALL ($1) AND NOT starts_with(connector, '{NotificationChannel.QueuePrefix}')
        """;

    public async Task<IReadOnlyList<DueNotification>> ClaimDueNotificationsAsync(
        string provider, TenantId? tenant, int limit, DateTimeOffset now, DateTimeOffset claimedUntil)
    {
        var due = await database.ExecuteOnceAsync(
            DatabaseExecutor.CreateCommand(ClaimDueSql, provider, now.UtcDateTime, limit, claimedUntil.UtcDateTime, tenant?.Value),
            DatabaseExecutor.CreateListReader(r => new DueNotification(
                r.GetInt64(0), new TenantId(r.GetString(1)), provider, r.GetString(2), r.GetString(3), r.GetInt32(4), new(r.GetDateTime(5)))
            {
                Progress = r.GetStringOrNull(6),
            }));
        return [.. due.OrderBy(d => d.Id)];
    }

    public Task<IReadOnlyList<ChannelQueue>> ListDueChannelsAsync(DateTimeOffset now) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectDueChannelsSql, now.UtcDateTime),
        DatabaseExecutor.CreateListReader(r => new ChannelQueue(new(r.GetString(0)), r.GetString(1)[NotificationChannel.QueuePrefix.Length..])));

    public Task MarkDeliveredAsync(DueNotification notification, int? status, DateTimeOffset deliveredAt, string? warning = null) =>
        database.ExecuteBatchAsync(
        CancellationToken.None, DatabaseExecutor.CreateCommand(
            MarkDeliveredSql, notification.Id, notification.Attempt, deliveredAt.UtcDateTime, CreateNullableIntParameter(status), warning));

    public Task MarkFailedAsync(
        DueNotification notification, int? status, string error, DateTimeOffset? nextAttempt, DateTimeOffset failedAt, string? progress = null)
        => database.ExecuteBatchAsync(CancellationToken.None, DatabaseExecutor.CreateCommand(
            MarkFailedSql, notification.Id, notification.Attempt, CreateNullableIntParameter(status), error, nextAttempt?.UtcDateTime,
            failedAt.UtcDateTime, progress));

    public Task PostponeAsync(DueNotification notification, DateTimeOffset dueAt) => database.ExecuteBatchAsync(
        CancellationToken.None, DatabaseExecutor.CreateCommand(PostponeSql, notification.Id, notification.Attempt, dueAt.UtcDateTime));

    public Task DiscardAsync(DueNotification notification) =>
        database.ExecuteBatchAsync(CancellationToken.None, DatabaseExecutor.CreateCommand(DiscardSql, notification.Id, notification.Attempt));

    public Task<int> DeadLetterOrphansAsync(IReadOnlyCollection<string> providers, DateTimeOffset now)
        => database.ExecuteBatchAsync(
            CancellationToken.None, DatabaseExecutor.CreateCommand(DeadLetterOrphansSql, providers.ToArray(), now.UtcDateTime));

    public async Task<string> GetInstallationIdAsync() =>
        await database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand("SELECT installation_id::text FROM installation"), async (reader, token) =>
        {
            await reader.ReadAsync(token);
            return reader.GetString(0);
        });

    private static NpgsqlParameter<int?> CreateNullableIntParameter(int? value) => new() { TypedValue = value };
}
