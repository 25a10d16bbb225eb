using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Notifications;

/// <summary>
/// The sender's view of the notification outbox. Claiming a row postpones its next attempt until the claim expires, so the row becomes due
/// again under the same ID if the sender dies. Claims use <c>SKIP LOCKED</c> so that several servers can share the work.
/// </summary>
internal sealed class NotificationStore(DatabaseReads database) : INotificationStore
{
    private const string ClaimDue = """
        UPDATE outbox o SET attempts = o.attempts + 1, next_attempt_at = $4
        FROM (
            SELECT outbox_id FROM outbox
            WHERE connector = $1 AND delivered_at IS NULL AND dead_at IS NULL AND next_attempt_at <= $2
            ORDER BY next_attempt_at, outbox_id LIMIT $3 FOR UPDATE SKIP LOCKED
        ) due
        WHERE o.outbox_id = due.outbox_id
        RETURNING o.outbox_id, o.tenant_id, o.event_type, o.payload, o.attempts, o.created_at, o.progress
        """;

    private const string Done = """
        UPDATE outbox SET delivered_at = $3, last_status = $4, last_error = $5::text WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL
        """;

    private const string Again = """
        UPDATE outbox SET next_attempt_at = coalesce($5::timestamptz, next_attempt_at),
            dead_at = CASE WHEN $5::timestamptz IS NULL THEN $6::timestamptz END,
            last_status = $3::integer, last_error = $4, progress = coalesce($7::text, progress)
        WHERE outbox_id = $1 AND attempts = $2 AND delivered_at IS NULL AND dead_at IS NULL
        """;

    private const string Orphans = """
        UPDATE outbox SET dead_at = $2, last_error = 'no connector of this name is configured any more'
        WHERE delivered_at IS NULL AND dead_at IS NULL AND connector <> ALL ($1)
        """;

    public async Task<IReadOnlyList<DueNotification>> Claim(string connector, int limit, DateTimeOffset now, DateTimeOffset until)
    {
        var due = await database.OnceAsync(
            DatabaseReads.Sql(ClaimDue, connector, now.UtcDateTime, limit, until.UtcDateTime),
            DatabaseReads.ListOf(r => new DueNotification(
                r.GetInt64(0), new TenantId(r.GetString(1)), connector, r.GetString(2), r.GetString(3), r.GetInt32(4), new(r.GetDateTime(5)))
            {
                Progress = r.TextOrNull(6),
            }));
        return [.. due.OrderBy(d => d.Id)];
    }

    public Task Delivered(DueNotification notification, int? status, DateTimeOffset at, string? remark = null) => database.WriteAsync(
        CancellationToken.None, DatabaseReads.Sql(Done, notification.Id, notification.Attempt, at.UtcDateTime, Nullable(status), remark));

    public Task Failed(
        DueNotification notification, int? status, string error, DateTimeOffset? nextAttempt, DateTimeOffset at, string? progress = null)
        => database.WriteAsync(CancellationToken.None, DatabaseReads.Sql(
            Again, notification.Id, notification.Attempt, Nullable(status), error, nextAttempt?.UtcDateTime, at.UtcDateTime, progress));

    public Task<int> DeadLetterOrphans(IReadOnlyCollection<string> connectors, DateTimeOffset at)
        => database.WriteAsync(CancellationToken.None, DatabaseReads.Sql(Orphans, connectors.ToArray(), at.UtcDateTime));

    public async Task<string> InstallationId() =>
        await database.AsSystemAsync(DatabaseReads.Sql("SELECT installation_id::text FROM installation"), async (reader, token) =>
        {
            await reader.ReadAsync(token);
            return reader.GetString(0);
        });

    private static NpgsqlParameter<int?> Nullable(int? value) => new() { TypedValue = value };
}
