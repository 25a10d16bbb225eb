using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// The groups and variables shared by all hosts that belong to the same set of groups. It is computed once per set, because inventories
/// have many hosts but few distinct sets.
/// </summary>
internal sealed class AnsibleGroupScope
{
    private readonly IReadOnlyList<IReadOnlyDictionary<string, string?>> _variables;
    private readonly Dictionary<string, string?> _connectionVariables = new(StringComparer.Ordinal);

    /// <summary>Merges the variables of a set of groups.</summary>
    /// <param name="builder">Records the variables that cannot become labels.</param>
    /// <param name="groups">The group names that a selector can match.</param>
    /// <param name="variables">The variables of each group, innermost group last.</param>
    /// <param name="order">The order of preference for turning variables into labels.</param>
    public AnsibleGroupScope(
        HostFileBuilder builder, IEnumerable<string> groups, IReadOnlyList<IReadOnlyDictionary<string, string?>> variables, LabelRanker order)
    {
        _variables = variables;
        GroupLabel = builder.JoinLabelValues(LabelSelectorTerm.GroupKey, groups);
        var labels = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (key, value) in variables.SelectMany(v => v)) (IsLabelVariable(key) ? labels : _connectionVariables)[key] = value;
        var templates = labels.Where(l => l.Value is { } value and not AnsibleVariableReader.UnknownValue)
            .Where(l => AnsibleTemplateExpander.ContainsTemplate(l.Value!))
            .Take(TargetLabels.MaxCount).ToList();
        Labels = [.. builder.BuildLabels(order.SortByUsefulness(labels.Except(templates)))
            .Select(l => new KeyValuePair<string, string?>(l.Key, l.Value)), .. templates];
    }

    /// <summary>The group names combined into one label value, or null if there are none.</summary>
    public string? GroupLabel { get; }

    /// <summary>The variables that can become labels, capped at the per-host limit. Templates are not yet expanded.</summary>
    public IReadOnlyList<KeyValuePair<string, string?>> Labels { get; }

    /// <summary>Returns whether a variable describes the host, as opposed to how Ansible connects to it.</summary>
    public static bool IsLabelVariable(string key) =>
        !key.StartsWith("ansible_", StringComparison.Ordinal)
        && key is not (AnsibleHostConverter.EnvironmentKey or AnsibleHostConverter.KeyExchangeKey);

    /// <summary>Returns a variable's value from the innermost group that defines it.</summary>
    public string? GetVariable(string key)
    {
        if (!IsLabelVariable(key)) return _connectionVariables.GetValueOrDefault(key);
        for (var i = _variables.Count - 1; i >= 0; i--)
        {
            if (_variables[i].TryGetValue(key, out var value))
                return value;
        }

        return null;
    }
}
