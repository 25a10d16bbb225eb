using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Which variables are the better labels where a host has more than it may have labels: those that several hosts share and others do not. What all
/// hosts have alike selects nothing, and what each has for itself selects no more than its name.
/// </summary>
internal sealed class LabelOrder
{
    private readonly Dictionary<string, HashSet<string>> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _uses = new(StringComparer.Ordinal);
    private readonly HashSet<string> _ofGroups;
    private readonly int _hosts;

    /// <param name="groups">Variables of the groups in which not all hosts are.</param>
    /// <param name="hosts">The hosts' own variables.</param>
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

    /// <summary>The variables, the better labels first; in their own order where all have place.</summary>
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
