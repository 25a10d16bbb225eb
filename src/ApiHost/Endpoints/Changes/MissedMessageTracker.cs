namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Decides when to replace a stream subscription. One missed message is normal after a silo fails; repeated misses suggest a lost subscription.
/// </summary>
internal sealed class MissedMessageTracker
{
    private static readonly TimeSpan MinReplaceInterval = TimeSpan.FromMinutes(1);
    private DateTimeOffset _replacedAt = DateTimeOffset.MinValue;
    private bool _hasMissed;

    /// <summary>
    /// Records that reconciliation found undelivered messages in the database. Returns true if the subscription should be replaced.
    /// </summary>
    public bool RecordMiss(DateTimeOffset now)
    {
        var shouldReplace = _hasMissed && now - _replacedAt >= MinReplaceInterval;
        _hasMissed = !shouldReplace;
        if (shouldReplace) _replacedAt = now;
        return shouldReplace;
    }
}
