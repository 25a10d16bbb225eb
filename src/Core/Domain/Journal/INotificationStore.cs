using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Journal;

/// <summary>Gives the notification sender access to the outbox of all tenants.</summary>
public interface INotificationStore
{
    /// <summary>
    /// Claims up to <paramref name="limit"/> due notifications of a provider, exclusively until <paramref name="claimedUntil"/>. If the sender
    /// crashes, they become due again at that time.
    /// </summary>
    /// <param name="tenant">The tenant that added the channel, or null for a provider that all tenants share.</param>
    Task<IReadOnlyList<DueNotification>> ClaimDueNotificationsAsync(
        string provider, TenantId? tenant, int limit, DateTimeOffset now, DateTimeOffset claimedUntil);

    /// <summary>Returns the tenants' channels that have due notifications, including channels that were removed.</summary>
    Task<IReadOnlyList<ChannelQueue>> ListDueChannelsAsync(DateTimeOffset now);

    /// <summary>Records a successful delivery.</summary>
    /// <param name="warning">A warning about the delivery, or null.</param>
    Task MarkDeliveredAsync(DueNotification notification, int? status, DateTimeOffset deliveredAt, string? warning = null);

    /// <summary>Records a failed delivery attempt.</summary>
    /// <param name="nextAttempt">When to retry, or null to dead-letter the notification until a user resends it.</param>
    /// <param name="progress">State to pass to the next attempt, or null to keep the current state.</param>
    Task MarkFailedAsync(
        DueNotification notification, int? status, string error, DateTimeOffset? nextAttempt, DateTimeOffset failedAt, string? progress = null);

    /// <summary>Releases a claimed notification without counting the attempt. It becomes due again at the given time.</summary>
    Task PostponeAsync(DueNotification notification, DateTimeOffset dueAt);

    /// <summary>Deletes a claimed notification whose condition ended before it was sent.</summary>
    Task DiscardAsync(DueNotification notification);

    /// <summary>Returns the unique ID that all servers of this installation share.</summary>
    Task<string> GetInstallationIdAsync();

    /// <summary>Dead-letters the pending notifications of providers that left the configuration file, and returns their count.</summary>
    Task<int> DeadLetterOrphansAsync(IReadOnlyCollection<string> providers, DateTimeOffset now);
}

/// <summary>Identifies the notifications for a channel that a tenant added.</summary>
public sealed record ChannelQueue(TenantId Tenant, string Name);

/// <summary>A notification claimed by a sender. Its ID is stable across retries and restarts.</summary>
public sealed record DueNotification(
    long Id,
    TenantId Tenant,
    string Connector,
    string EventType,
    string PayloadJson,
    int Attempt,
    DateTimeOffset CreatedAt
)
{
    /// <summary>State saved by the previous attempt, or null on the first attempt.</summary>
    public string? Progress { get; init; }
}
