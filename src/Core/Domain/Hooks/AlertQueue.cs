using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>Tracks a hook's queued alerts, and the resolutions of alerts that never started a session.</summary>
internal sealed class AlertQueue
{
    private readonly Dictionary<(string Fingerprint, string StartsAt), AlertResolution> _ends, _newEnds = [];
    private readonly Dictionary<(string Fingerprint, string StartsAt), WaitingAlert> _waiting;
    private readonly OrderedDictionary<(string Fingerprint, string StartsAt), RoutedAlert> _added = [];
    private readonly List<DequeuedAlert> _ended = [];
    private int _count;

    internal AlertQueue(HookHistory history)
    {
        _ends = history.Resolutions.ToDictionary(e => (e.Fingerprint, e.StartsAt));
        _waiting = history.Waiting.ToDictionary(w => GetKey(w.Alert));
        _count = history.WaitingCount;
    }

    internal IReadOnlyCollection<RoutedAlert> NewlyQueued => _added.Values;

    internal IReadOnlyCollection<DequeuedAlert> Ended => _ended;

    internal IReadOnlyCollection<AlertResolution> NewEnds => _newEnds.Values;

    /// <summary>The reason that a new alert must queue behind earlier ones, or null if the queue is empty.</summary>
    internal string? BlockingReason => _count == 0 ? null
        : _count == 1 ? "another alert is queued for this webhook" : $"{_count} earlier alerts are queued for this webhook";

    internal bool IsFull => _count >= WaitingAlert.MaxWaitingPerHook;

    /// <summary>Returns when a queued alert expires, or null if the alert is not queued.</summary>
    internal DateTimeOffset? GetExpiryTime(RoutedAlert alert, DateTimeOffset now) =>
        _waiting.TryGetValue(GetKey(alert), out var waiting) ? waiting.WaitsUntil
            : _added.ContainsKey(GetKey(alert)) ? now + WaitingAlert.MaxWait
            : null;

    /// <summary>
    /// Returns whether this firing of the alert has already been resolved. If the provider sends event times, the same alert can fire again
    /// after its resolution.
    /// </summary>
    internal bool IsAlreadyResolved(RoutedAlert alert) => _ends.TryGetValue(GetKey(alert), out var end) && !(alert.At > end.EndedAt);

    internal void Add(RoutedAlert alert)
    {
        if (_added.TryAdd(GetKey(alert), alert)) _count++;
    }

    internal void RecordResolution(RoutedAlert alert)
    {
        var end = new AlertResolution(alert.Fingerprint, alert.StartsAt, alert.At);
        // Keep the later of two resolutions, regardless of delivery order.
        if (_ends.TryGetValue(GetKey(alert), out var known) && known.EndedAt > end.EndedAt) end = known;
        _ends[GetKey(alert)] = _newEnds[GetKey(alert)] = end;
    }

    /// <summary>Removes an alert from the queue. Returns false if it is not queued.</summary>
    /// <param name="finalEntry">The alert's final entry in the record of its original delivery.</param>
    internal bool Remove(RoutedAlert alert, DeliveredAlert finalEntry)
    {
        if (_waiting.Remove(GetKey(alert), out var waiting)) _ended.Add(new(waiting, finalEntry));
        else if (!_added.Remove(GetKey(alert))) return false;
        _count--;
        return true;
    }

    private static (string Fingerprint, string StartsAt) GetKey(RoutedAlert alert) => (alert.Fingerprint, alert.StartsAt);
}
