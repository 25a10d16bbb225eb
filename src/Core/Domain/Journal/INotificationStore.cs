using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Journal;

/// <summary>The outbox, for its sender; unscoped by tenant.</summary>
public interface INotificationStore
{
    /// <summary>
    /// Takes up to <paramref name="limit"/> of a connector's due notifications; nobody else gets them before <paramref name="until"/>. A crash
    /// of the sender leaves it due again then.
    /// </summary>
    Task<IReadOnlyList<DueNotification>> Claim(string connector, int limit, DateTimeOffset now, DateTimeOffset until);

    /// <summary>It arrived.</summary>
    /// <param name="remark">What was wrong although it arrived; null for nothing.</param>
    Task Delivered(DueNotification notification, int? status, DateTimeOffset at, string? remark = null);

    /// <summary>It did not. Null for the next attempt: it is dead, until someone sends it again.</summary>
    /// <param name="progress">What the next attempt has to know; null for what this one knew.</param>
    Task Failed(DueNotification notification, int? status, string error, DateTimeOffset? nextAttempt, DateTimeOffset at, string? progress = null);

    /// <summary>The installation's id: the same for all its hosts, and no other installation's.</summary>
    Task<string> InstallationId();

    /// <summary>Gives up what waits for connectors that are not configured any more; answers how many.</summary>
    Task<int> DeadLetterOrphans(IReadOnlyCollection<string> connectors, DateTimeOffset at);
}

/// <summary>A notification in a sender's hands. Its id stays the same over attempts and restarts.</summary>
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
    /// <summary>What the attempt before left to know; null for the first one.</summary>
    public string? Progress { get; init; }
}
