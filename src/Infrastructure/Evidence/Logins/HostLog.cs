namespace Cavra.Actors.Evidence.Logins;

/// <summary>The log of one host. Lines can arrive twice and in any order, because logs are rotated and reread every day.</summary>
internal sealed class HostLog(string name)
{
    private readonly Dictionary<(long Second, LoginMessage Message), SourcedLoginEvent> _events = [];
    private LoginSessionTracker? _sessions;

    /// <summary>The host name that appears in the log.</summary>
    public string Name { get; } = name;

    public DateTimeOffset FirstLineTime { get; private set; } = DateTimeOffset.MaxValue;

    public DateTimeOffset LastLineTime { get; private set; } = DateTimeOffset.MinValue;

    /// <summary>How far the host's clock is ahead of Cavra's, or null if unknown.</summary>
    public TimeSpan? ClockOffset { get; set; }

    /// <summary>The login sessions reconstructed from the log. Read this property only after all lines have been added.</summary>
    public LoginSessionTracker Sessions => _sessions ??= new(SortEvents());

    /// <summary>
    /// Adds an event, or returns false if it is a duplicate. Log formats differ in precision, so times are compared in whole seconds.
    /// </summary>
    /// <param name="source">The file or step output that contains the line.</param>
    public bool TryAdd(DateTimeOffset time, LoginMessage message, string source) =>
        _events.TryAdd((time.ToUnixTimeSeconds(), message), new SourcedLoginEvent(new LoginEvent(time, message), source, _events.Count));

    /// <summary>Extends the period that the log covers to include the given time.</summary>
    public void ExtendCoverage(DateTimeOffset time) =>
        (FirstLineTime, LastLineTime) = (time < FirstLineTime ? time : FirstLineTime, time > LastLineTime ? time : LastLineTime);

    /// <summary>Returns the logins in a time range. Uses binary search because there can be many logins and many steps.</summary>
    public IEnumerable<HostLogin> FindLogins(DateTimeOffset from, DateTimeOffset until)
    {
        var logins = Sessions.Logins;
        var (low, high) = (0, logins.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (logins[middle].StartedAt < from) low = middle + 1;
            else high = middle;
        }

        for (var index = low; index < logins.Count && logins[index].StartedAt <= until; index++) yield return logins[index];
    }

    // Within one second, only a file's line order shows which login ran a sudo command. Across files, logins sort first.
    private IEnumerable<LoginEvent> SortEvents() => _events
        .GroupBy(e => (e.Key.Second, e.Value.Source), e => e.Value)
        .OrderBy(lines => lines.Key.Second)
        .ThenBy(lines => lines.Min(line => line.Event.Message.Kind))
        .SelectMany(lines => lines.OrderBy(line => line.Position).Select(line => line.Event));

    private readonly record struct SourcedLoginEvent(LoginEvent Event, string Source, int Position);
}
