namespace Cavra.Actors.Evidence.Logins;

/// <summary>The log of one host. Lines can arrive twice and in any order, because logs are rotated and read again every day.</summary>
internal sealed class HostLog(string name)
{
    private readonly Dictionary<(long Second, LoginMessage Message), Entry> _events = [];
    private LoginSessions? _sessions;

    /// <summary>The name that the host uses for itself.</summary>
    public string Name { get; } = name;

    /// <summary>The time of its first line.</summary>
    public DateTimeOffset First { get; private set; } = DateTimeOffset.MaxValue;

    /// <summary>The time of its last line.</summary>
    public DateTimeOffset Last { get; private set; } = DateTimeOffset.MinValue;

    /// <summary>By how much its clock is ahead of the runs'; null when nothing shows it.</summary>
    public TimeSpan? Ahead { get; set; }

    /// <summary>Its sessions. Use this only after all lines were added.</summary>
    public LoginSessions Sessions => _sessions ??= new(SortEvents());

    /// <summary>Adds an event; returns false for a duplicate. Formats differ in precision, so times are compared by the second.</summary>
    /// <param name="at">The time of the line.</param>
    /// <param name="message">What the line records.</param>
    /// <param name="source">The file or output that has the line.</param>
    public bool TryAdd(DateTimeOffset at, LoginMessage message, string source) =>
        _events.TryAdd((at.ToUnixTimeSeconds(), message), new Entry(new LoginEvent(at, message), source, _events.Count));

    /// <summary>Extends the period that the log covers.</summary>
    public void ExtendTo(DateTimeOffset at) => (First, Last) = (at < First ? at : First, at > Last ? at : Last);

    /// <summary>Finds the logins in a period by binary search: there can be many logins and many steps.</summary>
    public IEnumerable<HostLogin> FindLogins(DateTimeOffset from, DateTimeOffset until)
    {
        var logins = Sessions.Logins;
        var (low, high) = (0, logins.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (logins[middle].At < from) low = middle + 1;
            else high = middle;
        }

        for (var index = low; index < logins.Count && logins[index].At <= until; index++) yield return logins[index];
    }

    // Within one second, only the order of a file's lines shows which login ran a sudo command. Between files, logins come first.
    private IEnumerable<LoginEvent> SortEvents() => _events
        .GroupBy(e => (e.Key.Second, e.Value.Source), e => e.Value)
        .OrderBy(lines => lines.Key.Second)
        .ThenBy(lines => lines.Min(line => line.Event.Message.Kind))
        .SelectMany(lines => lines.OrderBy(line => line.Position).Select(line => line.Event));

    private readonly record struct Entry(LoginEvent Event, string Source, int Position);
}
