using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Compatibility;

/// <summary>The names that client programs rely on, grouped by subject: a response's fields, a tool's arguments or a table's columns.</summary>
internal sealed class InterfaceSnapshot
{
    private readonly SortedDictionary<string, SortedSet<string>> _names = new(StringComparer.Ordinal);

    /// <summary>Parses a recording. Each line has the subjects that share a set of names, a tab, and those names.</summary>
    internal static InterfaceSnapshot Parse(IEnumerable<string> lines)
    {
        var snapshot = new InterfaceSnapshot();
        foreach (var columns in lines.Select(line => line.Split('\t')))
        {
            var names = columns.Skip(1).SelectMany(column => column.Split(' ')).ToList();
            foreach (var subject in columns[0].Split(", ")) snapshot.Add(subject, names);
        }

        return snapshot;
    }

    /// <summary>Returns the paths of all fields in a JSON value, such as <c>steps[].exit_code</c>.</summary>
    internal static IEnumerable<string> ListFields(JsonNode? value, string path = "") => value switch
    {
        JsonObject fields => fields.SelectMany(f => ListFields(f.Value, $"{path}{f.Key}.").Prepend(path + f.Key)),
        JsonArray items => items.SelectMany(item => ListFields(item, path.TrimEnd('.') + "[].")),
        _ => [],
    };

    internal void Add(string subject, IEnumerable<string> names)
    {
        _names.TryAdd(subject, new(StringComparer.Ordinal));
        _names[subject].UnionWith(names);
    }

    internal IEnumerable<string> FormatLines() =>
        _names.GroupBy(entry => string.Join(' ', entry.Value), entry => entry.Key).Select(g => $"{string.Join(", ", g)}\t{g.Key}".TrimEnd());

    /// <summary>Describes each subject and name of this snapshot that <paramref name="later"/> lacks.</summary>
    internal IEnumerable<string> FindMissingIn(InterfaceSnapshot later)
    {
        foreach (var (subject, names) in _names)
        {
            if (!later._names.TryGetValue(subject, out var laterNames)) yield return $"{subject} is missing";
            else if (!names.IsSubsetOf(laterNames)) yield return $"{subject} lacks {string.Join(' ', names.Except(laterNames))}";
        }
    }
}
