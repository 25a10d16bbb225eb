using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Translates the filter of an AWX smart inventory to a host selector that matches the same hosts.</summary>
internal static class AwxFilterTranslator
{
    /// <summary>Returns the host selector for a filter, or null if there is no exact equivalent.</summary>
    /// <param name="filter">Conditions such as <c>groups__name=web and name__startswith=eu-</c>.</param>
    /// <param name="inventories">The inventories that the filter selects hosts from.</param>
    internal static string? ToSelector(string? filter, IReadOnlyList<AwxInventory> inventories)
    {
        if (string.IsNullOrWhiteSpace(filter)) return null;
        var conditions = AndSeparatorRegex.Split(filter.Trim()).Select(c => TranslateCondition(c, inventories)).ToList();
        return conditions.Contains(null) ? null : string.Join(", ", conditions);
    }

    private static string? TranslateCondition(string condition, IReadOnlyList<AwxInventory> inventories)
    {
        if (ConditionRegex.Match(condition) is not { Success: true } match)
            return null;
        var (field, lookup, values) = (match.Groups["field"].Value, match.Groups["how"].Value, match.Groups["value"].Value.Split(','));
        if (lookup != "in" && values.Length > 1) return null;
        switch (field)
        {
            case "name" when lookup == "startswith":
                return $"name={values[0]}*";
            case "name" when values.All(v => inventories.Any(i => i.HostsByName.ContainsKey(v))):
                return $"name={string.Join('|', values)}";
            // AWX matches only a group's direct members, but a Cavra group also includes the hosts of its child groups. Only leaf groups
            // are equivalent.
            case "groups__name" when lookup != "startswith" && values.All(v => IsLeafGroup(v, inventories)):
                return $"group={string.Join('|', values)}";
            case "inventory__name" when lookup != "startswith":
                var groups = values.Select(v => inventories.FirstOrDefault(i => i.Key.Name == v)?.GroupName).ToList();
                return groups.Contains(null) ? null : $"group={string.Join('|', groups)}";
            default:
                return null;
        }
    }

    private static bool IsLeafGroup(string group, IReadOnlyList<AwxInventory> inventories)
    {
        var matches = inventories.SelectMany(i => i.Groups).Where(g => g.Name == group).ToList();
        return matches.Count > 0 && matches.TrueForAll(g => g.Children.Count == 0);
    }

    private static BoundedRegex AndSeparatorRegex => field ??= new(@"\s+and\s+", RegexOptions.IgnoreCase, limitMs: 30_000);

    private static BoundedRegex ConditionRegex => field ??= new(
        """
        \A(?<field>name|groups__name|inventory__name)(__(?<how>exact|in|startswith))?="?(?<value>[A-Za-z0-9_.,-]+)"?\z
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, limitMs: 30_000);
}
