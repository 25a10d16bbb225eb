using System.Text.RegularExpressions;
using Cavra.Actors.Investigations;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Returns the character ranges of the secrets in a command, ordered by their start.</summary>
public delegate IReadOnlyList<(int Start, int End)> SecretRangeFinder(string command);

/// <summary>Finds the placeholders whose values are secrets because of where a document puts them, as in <c>redis-cli -a &lt;key&gt;</c>.</summary>
internal static partial class SecretPlaceholderFinder
{
    // A value that is a secret only where the redaction rules expect one. With it, a placeholder is recognized before anyone types a value,
    // and even if the real password looks like a path or a variable.
    private const string SampleValue = "s4mple7";
    private const string SamplePath = "/srv/sample";

    /// <summary>Returns the names of the secret placeholders. Variables are named with a leading <c>$</c>.</summary>
    public static HashSet<string> FindNames(
        IEnumerable<string> commands, IReadOnlyDictionary<string, SavedValue> values, SecretRangeFinder findSecrets)
    {
        var secrets = new HashSet<string>(StringComparer.Ordinal);
        var assignments = new List<(string Variable, string Source)>();
        string? GetSavedValue(string name) => values.GetValueOrDefault(name)?.Value is { Length: > 0 } value ? value : null;
        foreach (var command in commands)
        {
            var slots = FindSlots(command);
            if (slots.Count > 0)
                secrets.UnionWith(FindSecretSlots(command, slots, GetSample, findSecrets));
            if (slots.Exists(s => GetSavedValue(s.Name) is not null))
                secrets.UnionWith(FindSecretSlots(command, slots, name => GetSavedValue(name) ?? GetSample(name), findSecrets));
            assignments.AddRange(slots.Select(s => (Variable: "$" + NotebookPlaceholders.FindAssignedVariable(command, s.Index), s.Name))
                .Where(a => a.Variable.Length > 1));
        }

        // In `KEY=<key>`, a later `redis-cli -a $KEY` makes the value a secret.
        foreach (var (variable, source) in assignments.AsEnumerable().Reverse())
        {
            if (secrets.Contains(variable))
                secrets.Add(source);
        }

        return secrets;
    }

    private static string GetSample(string name) => PathNameRegex().IsMatch(name) ? SamplePath : SampleValue;

    private static List<Slot> FindSlots(string command) =>
    [
        .. NotebookPlaceholders.Find(command).Select(p => new Slot(p.Name, p.Index, p.Text.Length))
            .Concat(VariableRegex.Matches(command).Select(m => new Slot("$" + m.Groups["name"].Value, m.Index, m.Length))).OrderBy(s => s.Index),
    ];

    private static IEnumerable<string> FindSecretSlots(string command, List<Slot> slots, Func<string, string> getValue, SecretRangeFinder findSecrets)
    {
        var filled = new StringBuilder();
        var filledSlots = new List<Slot>();
        var position = 0;
        foreach (var slot in slots)
        {
            if (slot.Index < position)
                continue;
            var value = getValue(slot.Name);
            filled.Append(command, position, slot.Index - position);
            filledSlots.Add(new(slot.Name, filled.Length, value.Length));
            filled.Append(value);
            position = slot.Index + slot.Length;
        }

        var ranges = findSecrets(filled.Append(command, position, command.Length - position).ToString());
        var next = 0;
        foreach (var slot in filledSlots)
        {
            while (next < ranges.Count && ranges[next].End <= slot.Index)
                next++;
            if (next < ranges.Count && ranges[next].Start < slot.Index + slot.Length)
                yield return slot.Name;
        }
    }

    /// <summary>A part of a command that a value replaces.</summary>
    private readonly record struct Slot(string Name, int Index, int Length);

    private static BoundedRegex VariableRegex => field ??= new(
        @"\$(\{(?<name>[A-Za-z_]\w*)(:?[-?][^}\n]{0,100})?\}|(?<name>[A-Za-z_]\w*))", RegexOptions.ExplicitCapture);

    [GeneratedRegex("(file|filename|path|dir|directory|folder)$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PathNameRegex();
}
