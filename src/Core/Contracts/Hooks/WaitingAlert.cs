namespace Cavra.Actors.Hooks;

/// <summary>An alert that the hook's limits held back, and that starts its run when its turn comes.</summary>
/// <param name="WaitingId">Its number; alerts start in this order.</param>
/// <param name="ReceivedAt">When it came.</param>
/// <param name="DeliveryId">The delivery that brought it, while its record is kept.</param>
/// <param name="Alert">The alert after the rules.</param>
/// <param name="IsRuleCurrent">Whether the hook still has the rule as it was.</param>
public sealed record WaitingAlert(long WaitingId, DateTimeOffset ReceivedAt, long? DeliveryId, RoutedAlert Alert, bool IsRuleCurrent)
{
    /// <summary>Most alerts of a hook that wait.</summary>
    public const int MaxWaiting = 1000;

    /// <summary>How long an alert waits at most.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    /// <summary>When it is given up.</summary>
    public DateTimeOffset WaitsUntil => ReceivedAt + MaxWait;
}

/// <summary>What became of an alert that waited.</summary>
/// <param name="Waiting">The alert.</param>
/// <param name="Ended">Its line in the record of its delivery from now on.</param>
public sealed record EndedWait(WaitingAlert Waiting, DeliveredAlert Ended);

/// <summary>The end of an alert that had no run.</summary>
/// <param name="EndedAt">When the source says that it ended; null when it does not.</param>
public sealed record AlertEnd(string Fingerprint, string StartsAt, DateTimeOffset? EndedAt);
