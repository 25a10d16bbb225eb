using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>What hosts that are in the same groups have in common. It is worked out once: inventories have few such sets and many hosts.</summary>
internal sealed class AnsibleScope
{
    private readonly IReadOnlyList<IReadOnlyDictionary<string, string?>> _variables;
    private readonly Dictionary<string, string?> _reach = new(StringComparer.Ordinal);

    /// <param name="found">Notes what cannot be a label.</param>
    /// <param name="groups">The groups that a selector may name.</param>
    /// <param name="variables">Variables of all groups, the inner ones last.</param>
    /// <param name="order">Which of them are the better labels.</param>
    public AnsibleScope(
        HostFileBuilder found, IEnumerable<string> groups, IReadOnlyList<IReadOnlyDictionary<string, string?>> variables, LabelOrder order)
    {
        _variables = variables;
        Groups = found.Words(LabelTerm.GroupKey, groups);
        var labels = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (key, value) in variables.SelectMany(v => v)) (IsLabel(key) ? labels : _reach)[key] = value;
        var templates = labels.Where(l => l.Value is { } value && AnsibleTemplate.IsOne(value)).Take(HostRules.MaxLabels).ToList();
        Labels = [.. found.Labels(order.Sort(labels.Except(templates))).Select(l => new KeyValuePair<string, string?>(l.Key, l.Value)), .. templates];
    }

    /// <summary>The groups as words of one label, or null.</summary>
    public string? Groups { get; }

    /// <summary>What can become a label, at most as many as a host may have; templates still to be filled in.</summary>
    public IReadOnlyList<KeyValuePair<string, string?>> Labels { get; }

    /// <summary>Whether a variable says something about the host, and not how Ansible reaches it.</summary>
    public static bool IsLabel(string key) => !key.StartsWith("ansible_", StringComparison.Ordinal) && key != AnsibleHost.EnvironmentKey;

    /// <summary>The value of a variable, of the innermost group that has it.</summary>
    public string? Value(string key)
    {
        if (!IsLabel(key)) return _reach.GetValueOrDefault(key);
        for (var i = _variables.Count - 1; i >= 0; i--)
        {
            if (_variables[i].TryGetValue(key, out var value)) return value;
        }

        return null;
    }
}
