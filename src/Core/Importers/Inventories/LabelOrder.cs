using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Ranks variables for hosts that have more variables than the label limit. Variables shared by some hosts but not all rank first: a value
/// common to all hosts selects nothing, and a unique value selects no better than the host name.
/// </summary>
internal sealed class LabelOrder
{
    private readonly Dictionary<string, HashSet<string>> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _uses = new(StringComparer.Ordinal);
    private readonly HashSet<string> _ofGroups;
    private readonly int _hosts;

    /// <summary>Counts how the inventory's variables are distributed across hosts.</summary>
    /// <param name="groups">The variables of each group except <c>all</c>.</param>
    /// <param name="hosts">The variables set directly on each host.</param>
    public LabelOrder(IEnumerable<IReadOnlyDictionary<string, string?>> groups, IEnumerable<IReadOnlyDictionary<string, string?>> hosts)
    {
        _ofGroups = groups.SelectMany(g => g.Keys).ToHashSet(StringComparer.Ordinal);
        foreach (var variables in hosts)
        {
            _hosts++;
            foreach (var (key, value) in variables)
            {
                _uses[key] = _uses.GetValueOrDefault(key) + 1;
                if (!_values.TryGetValue(key, out var values)) _values[key] = values = new(StringComparer.Ordinal);
                values.Add(value ?? "");
            }
        }
    }

    /// <summary>
    /// Sorts variables with the most useful labels first. Keeps the original order if all of them fit within the label limit.
    /// </summary>
    public IReadOnlyCollection<KeyValuePair<string, string?>> Sort(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        var all = variables.ToList();
        return all.Count < HostRules.MaxLabels ? all : [.. all.OrderBy(v => RankOf(v.Key))];
    }

    private int RankOf(string key)
    {
        if (_ofGroups.Contains(key)) return 0;
        var (values, uses) = (_values.GetValueOrDefault(key)?.Count ?? 0, _uses.GetValueOrDefault(key));
        if (uses == 0 || (values == 1 && uses == _hosts)) return 2;
        return values < uses ? 0 : 1;
    }
}
