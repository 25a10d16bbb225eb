namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>One property of a file, checkout, service, container, row or Kubernetes object.</summary>
internal readonly record struct Property(string Subject, string Name)
{
    /// <summary>Changes when a container is replaced or restarted, which no undo reverses.</summary>
    internal const string Instance = "~instance";

    /// <summary>Whether the value follows from other properties, so that previews do not state it. Such names start with <c>~</c>.</summary>
    internal bool IsDerived => Name.StartsWith('~');

    internal bool IsWithin(string subject) => Subject == subject || Subject.StartsWith(subject + "/", StringComparison.Ordinal);

    public override string ToString() => $"{Subject} [{Name}]";
}

/// <summary>The state of a site, as the plain tools report it. The lines of a value end with <c>|</c>.</summary>
internal sealed class Snapshot(Dictionary<Property, string> values)
{
    internal IReadOnlyDictionary<Property, string> Values => values;

    /// <summary>Returns the value, or null if the property does not exist.</summary>
    internal string? this[Property property] => values.GetValueOrDefault(property);

    /// <summary>Reads lines with a subject, a name and a value, separated by tabs.</summary>
    internal static Snapshot Parse(string text) => new(text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(line => line.Split('\t', 3))
        .ToDictionary(fields => new Property(fields[0], fields[1]), fields => fields.ElementAtOrDefault(2) ?? ""));

    internal static string[] SplitLines(string? value) => (value ?? "").Split('|', StringSplitOptions.RemoveEmptyEntries);

    internal static string Format(string? value) => value is null ? "absent" : $"'{value}'";

    internal List<Property> ListDifferences(Snapshot other) =>
        [.. values.Keys.Union(other.Values.Keys).Where(property => property.Name != Property.Instance && this[property] != other[property])];
}
