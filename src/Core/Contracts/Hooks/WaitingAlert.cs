namespace Cavra.Actors.Hooks;

/// <summary>An alert that is queued because of the webhook's limits. It starts its session when capacity becomes available.</summary>
/// <param name="WaitingId">The queue entry's ID. Alerts start in ID order.</param>
/// <param name="DeliveryId">The delivery that contained the alert; null once the delivery record is deleted.</param>
/// <param name="IsRuleCurrent">Whether the matched rule is unchanged since the alert was queued.</param>
public sealed record WaitingAlert(long WaitingId, DateTimeOffset ReceivedAt, long? DeliveryId, RoutedAlert Alert, bool IsRuleCurrent)
{
    public const int MaxWaitingPerHook = 1000;

    /// <summary>The maximum time that an alert can stay queued.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    /// <summary>When the alert is dropped from the queue.</summary>
    public DateTimeOffset WaitsUntil => ReceivedAt + MaxWait;
}

/// <summary>An alert that left the queue, with its final outcome.</summary>
/// <param name="FinalEntry">The entry that replaces the alert's entry in its delivery record.</param>
public sealed record DequeuedAlert(WaitingAlert Waiting, DeliveredAlert FinalEntry);

/// <summary>The resolution of an alert that had no session.</summary>
/// <param name="EndedAt">The resolution time reported by the provider; null if the provider does not report one.</param>
public sealed record AlertResolution(string Fingerprint, string StartsAt, DateTimeOffset? EndedAt);
