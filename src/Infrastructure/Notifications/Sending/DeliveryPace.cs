namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// How fast an endpoint is told, by all connectors that lead to it: no faster than it allows, and not at all while it asks for rest (429).
/// Being asked to wait is no failed try; otherwise a burst of alerts would end as dead letters although the endpoint is well.
/// </summary>
/// <param name="interval">Least time between two sendings; zero for none.</param>
public sealed class DeliveryPace(TimeSpan interval, TimeProvider time)
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(10);
    private readonly Lock _gate = new();
    private readonly Dictionary<long, int> _waits = [];
    private DateTimeOffset _next = DateTimeOffset.MinValue;
    private DateTimeOffset? _turn;

    /// <summary>How many of so many may go now. With an interval it is one; <see cref="Sent"/> says then whether the turn was used.</summary>
    public int Allowed(int free)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (now < _next || free <= 0) return 0;
            if (interval <= TimeSpan.Zero) return free;
            _turn = _next = now + interval;
            return 1;
        }
    }

    /// <summary>So many of the allowed ones were sent off; a turn that nobody needed is the next one's.</summary>
    public void Sent(int count)
    {
        lock (_gate)
        {
            // The endpoint may have asked for rest meanwhile: that holds.
            if (count == 0 && _next == _turn) _next = DateTimeOffset.MinValue;
        }
    }

    /// <summary>The endpoint asked for rest: nothing is sent to it until then.</summary>
    /// <param name="id">The notification that it did not take.</param>
    public DateTimeOffset Waits(long id, TimeSpan? asked)
    {
        lock (_gate)
        {
            _waits[id] = _waits.GetValueOrDefault(id) + 1;
            var until = time.GetUtcNow() + (asked is { } rest ? (rest < LongestRest ? rest : LongestRest) : Rest);
            return _next = until > _next ? until : _next;
        }
    }

    /// <summary>How many of a notification's attempts were tries; the notification has ended or failed, and is forgotten when it has ended.</summary>
    public int Tries(long id, int attempts, bool ended)
    {
        lock (_gate)
        {
            var tries = Math.Max(1, attempts - _waits.GetValueOrDefault(id));
            if (ended) _waits.Remove(id);
            return tries;
        }
    }
}
