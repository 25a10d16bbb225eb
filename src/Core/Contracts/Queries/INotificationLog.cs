using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>The delivery log of outgoing notifications, including failed deliveries.</summary>
public interface INotificationLog
{
    /// <summary>Returns a page of the tenant's notifications, newest first.</summary>
    /// <param name="state"><c>pending</c>, <c>delivered</c>, <c>dead</c> or <c>all</c>.</param>
    Task<Page<NotificationView>> ListNotificationsAsync(
        TenantId tenant,
        string state,
        string? provider,
        int limit,
        string? cursor,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Schedules a notification for immediate delivery, regardless of its state. Returns null if the tenant has no notification with this
    /// ID. The audit row and the idempotency record are saved in the same transaction, so a request retried after a crash does not resend
    /// twice.
    /// </summary>
    /// <param name="formatResponse">Builds the response to store in the idempotency record.</param>
    Task<NotificationView?> ResendNotificationAsync(
        TenantId tenant,
        long id,
        AuditEntry audit,
        IdempotencyMark? mark,
        Func<NotificationView, Task<string>> formatResponse,
        CancellationToken cancellationToken
    );

    /// <summary>Counts the tenant's notifications for each connector that has any.</summary>
    Task<IReadOnlyList<DeliveryCounts>> CountDeliveriesAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Queues a test notification together with its audit entry. Repeating a key returns the notification that it queued.</summary>
    Task<NotificationView> QueueTestNotificationAsync(
        string connector, string key, string payloadJson, AuditEntry audit, CancellationToken cancellationToken);
}

/// <summary>The state of a tenant's notifications to one connector.</summary>
/// <param name="Connector">The connector's name in the outbox.</param>
/// <param name="Pending">The number of undelivered notifications, without reminders that are not due yet.</param>
public sealed record DeliveryCounts(string Connector, int Pending, int Failed, DateTimeOffset? LastDeliveredAt);

/// <summary>A notification sent to one provider.</summary>
public sealed record NotificationView
{
    public required long NotificationId { get; init; }
    public required string Connector { get; init; }
    public required string Event { get; init; }

    /// <summary><c>pending</c>, <c>delivered</c> or <c>dead</c>.</summary>
    public required string State { get; init; }
    public required int Attempts { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? NextAttemptAt { get; init; }
    public DateTimeOffset? DeliveredAt { get; init; }
    public DateTimeOffset? DeadAt { get; init; }

    /// <summary>The HTTP status code of the last attempt that received a response.</summary>
    public int? LastStatus { get; init; }
    public string? LastError { get; init; }

    /// <summary>An alias for <c>last_error</c>.</summary>
    public string? Error => LastError;
    public SessionId? SessionId { get; init; }
    public ApprovalId? ApprovalId { get; init; }
    public string? TicketId { get; init; }
    public string? Title { get; init; }
}
