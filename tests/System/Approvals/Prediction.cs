namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>The state that results if the previews are true. Whatever they do not mention stays as it was.</summary>
internal sealed class Prediction(Snapshot before, Snapshot after)
{
    private readonly Dictionary<Property, string> _values = new(before.Values);
    private readonly HashSet<Property> _open = [];
    private readonly List<string> _contradictions = [];

    internal bool Exists(string subject) => _values.Keys.Any(property => property.Subject == subject);

    internal void Contradict(string message) => _contradictions.Add(message);

    internal void Set(Property property, string value)
    {
        _values[property] = value;
        _open.Remove(property);
    }

    /// <summary>Applies a line of a diff, which either sets a value or states the one that goes away.</summary>
    internal void Apply(char sign, Property property, string value)
    {
        if (sign == '+')
        {
            Set(property, value);
            return;
        }

        _values.Remove(property, out var old);
        if (old != value && !_open.Contains(property))
            Contradict($"{property} is shown as '{value}', but was {Snapshot.Format(old)}");
    }

    /// <summary>Adds or removes one line of a value. Its position is ignored, because an approval does not cover edits elsewhere in a file.</summary>
    internal void ApplyToLines(char sign, Property property, string line)
    {
        var lines = Snapshot.SplitLines(_values.GetValueOrDefault(property)).ToList();
        if (sign == '+')
            lines.Add(line);
        else if (!lines.Remove(line) && !_open.Contains(property))
            Contradict($"{property} is shown with the line '{line}', which it did not have");
        _values[property] = string.Join('|', lines);
    }

    internal void Remove(string subject)
    {
        foreach (var property in _values.Keys.Where(property => property.IsWithin(subject)).ToList())
            _values.Remove(property);
    }

    /// <summary>Brings back a removed subject as it was at first, for a preview that shows how its replacement differs from that.</summary>
    internal void Restore(string subject)
    {
        foreach (var (property, value) in before.Values.Where(entry => entry.Key.IsWithin(subject)))
            _values[property] = value;
    }

    internal void Rename(string subject, string newName)
    {
        var moved = _values.Where(entry => entry.Key.IsWithin(subject)).ToList();
        Remove(subject);
        foreach (var (property, value) in moved)
        {
            var renamed = property with { Subject = newName + property.Subject[subject.Length..] };
            Set(renamed, value);
            if (_open.Contains(property))
                _open.Add(renamed);
        }
    }

    /// <summary>Accepts any value, where a preview names what changes without the result.</summary>
    internal void Allow(Func<Property, bool> filter) => _open.UnionWith(_values.Keys.Union(after.Values.Keys).Where(filter));

    internal void RequireChange(Property property)
    {
        if (before[property] == after[property])
            Contradict($"{property} is shown as changing, but is still {Snapshot.Format(after[property])}");
        _open.Add(property);
    }

    /// <param name="unknown">The properties that are changed by steps whose result the approval called unknown.</param>
    internal List<string> ListViolations(IEnumerable<Property> unknown) =>
    [
        .. _contradictions,
        .. from property in _values.Keys.Union(after.Values.Keys).Except(_open).Except(unknown)
           where !property.IsDerived || property.Name == Property.Instance
           let expected = _values.GetValueOrDefault(property)
           where !Snapshot.SplitLines(expected).Order(StringComparer.Ordinal)
               .SequenceEqual(Snapshot.SplitLines(after[property]).Order(StringComparer.Ordinal), StringComparer.Ordinal)
           select $"{property} should be {Snapshot.Format(expected)}, but is {Snapshot.Format(after[property])}",
    ];
}
