using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Ranks variables for hosts that have more variables than the label limit. Variables shared by some hosts but not all rank first: a value
/// common to all hosts selects nothing, and a unique value selects no better than the host name.
/// </summary>
internal sealed class LabelRanker
{
    private readonly Dictionary<string, HashSet<string>> _valuesByKey = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _hostCountByKey = new(StringComparer.Ordinal);
    private readonly HashSet<string> _groupKeys;
    private readonly int _hostCount;

    /// <summary>Counts how the inventory's variables are distributed across hosts.</summary>
    /// <param name="groups">The variables of each group except <c>all</c>.</param>
    /// <param name="hosts">The variables set directly on each host.</param>
    public LabelRanker(IEnumerable<IReadOnlyDictionary<string, string?>> groups, IEnumerable<IReadOnlyDictionary<string, string?>> hosts)
    {
        _groupKeys = groups.SelectMany(g => g.Keys).ToHashSet(StringComparer.Ordinal);
        foreach (var variables in hosts)
        {
            _hostCount++;
            foreach (var (key, value) in variables)
            {
                _hostCountByKey[key] = _hostCountByKey.GetValueOrDefault(key) + 1;
                if (!_valuesByKey.TryGetValue(key, out var values)) _valuesByKey[key] = values = new(StringComparer.Ordinal);
                values.Add(value ?? "");
            }
        }
    }

    /// <summary>
    /// Sorts variables with the most useful labels first. Keeps the original order if all of them fit within the label limit.
    /// </summary>
    public IReadOnlyCollection<KeyValuePair<string, string?>> SortByUsefulness(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        var all = variables.ToList();
        return all.Count < TargetLabels.MaxCount ? all : [.. all.OrderBy(v => GetRank(v.Key))];
    }

    private int GetRank(string key)
    {
        if (_groupKeys.Contains(key)) return 0;
        var (values, uses) = (_valuesByKey.GetValueOrDefault(key)?.Count ?? 0, _hostCountByKey.GetValueOrDefault(key));
        if (uses == 0 || (values == 1 && uses == _hostCount)) return 2;
        return values < uses ? 0 : 1;
    }
}
