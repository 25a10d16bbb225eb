using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>The alerts of a hook that wait for their turn, and the ends of alerts that had no run.</summary>
internal sealed class AlertQueue
{
    private readonly Dictionary<(string Fingerprint, string StartsAt), AlertEnd> _ends, _newEnds = [];
    private readonly Dictionary<(string Fingerprint, string StartsAt), WaitingAlert> _waiting;
    private readonly OrderedDictionary<(string Fingerprint, string StartsAt), RoutedAlert> _added = [];
    private readonly List<EndedWait> _ended = [];
    private int _count;

    internal AlertQueue(HookHistory history)
    {
        _ends = history.Ends.ToDictionary(e => (e.Fingerprint, e.StartsAt));
        _waiting = history.Waiting.ToDictionary(w => KeyOf(w.Alert));
        _count = history.WaitingCount;
    }

    /// <summary>Alerts that wait from now on, in their order.</summary>
    internal IReadOnlyCollection<RoutedAlert> Added => _added.Values;

    internal IReadOnlyCollection<EndedWait> Ended => _ended;

    internal IReadOnlyCollection<AlertEnd> NewEnds => _newEnds.Values;

    /// <summary>Why an alert may not start before others; null when none waits.</summary>
    internal string? Limit => _count == 0 ? null
        : _count == 1 ? "another alert is queued for this webhook" : $"{_count} earlier alerts are queued for this webhook";

    internal bool IsFull => _count >= WaitingAlert.MaxWaiting;

    /// <summary>When an alert that waits is given up; null when it does not wait.</summary>
    internal DateTimeOffset? WaitsUntil(RoutedAlert alert, DateTimeOffset now) =>
        _waiting.TryGetValue(KeyOf(alert), out var waiting) ? waiting.WaitsUntil
            : _added.ContainsKey(KeyOf(alert)) ? now + WaitingAlert.MaxWait
            : null;

    /// <summary>
    /// Whether the end of this firing is known already. A source that says when things happened may let the same alert fire again after its end.
    /// </summary>
    internal bool IsOver(RoutedAlert alert) => _ends.TryGetValue(KeyOf(alert), out var end) && !(alert.At > end.EndedAt);

    internal void Add(RoutedAlert alert)
    {
        if (_added.TryAdd(KeyOf(alert), alert)) _count++;
    }

    /// <summary>Notes the end of an alert.</summary>
    internal void End(RoutedAlert alert)
    {
        var end = new AlertEnd(alert.Fingerprint, alert.StartsAt, alert.At);
        // Of two ends the later one counts, whatever the order in which they came.
        if (_ends.TryGetValue(KeyOf(alert), out var known) && known.EndedAt > end.EndedAt) end = known;
        _ends[KeyOf(alert)] = _newEnds[KeyOf(alert)] = end;
    }

    /// <summary>Takes an alert out. False when it does not wait.</summary>
    /// <param name="ended">Its line in the record of the delivery that brought it.</param>
    internal bool Remove(RoutedAlert alert, DeliveredAlert ended)
    {
        if (_waiting.Remove(KeyOf(alert), out var waiting)) _ended.Add(new(waiting, ended));
        else if (!_added.Remove(KeyOf(alert))) return false;
        _count--;
        return true;
    }

    private static (string Fingerprint, string StartsAt) KeyOf(RoutedAlert alert) => (alert.Fingerprint, alert.StartsAt);
}
