using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Translates the filter of an AWX smart inventory to a host selector that matches the same hosts.</summary>
internal static partial class AwxFilter
{
    /// <summary>Returns the host selector for a filter, or null if there is no exact equivalent.</summary>
    /// <param name="filter">Conditions such as <c>groups__name=web and name__startswith=eu-</c>.</param>
    /// <param name="inventories">The inventories that the filter selects hosts from.</param>
    internal static string? Selector(string? filter, IReadOnlyList<AwxInventory> inventories)
    {
        if (string.IsNullOrWhiteSpace(filter)) return null;
        var conditions = And().Split(filter.Trim()).Select(c => Of(c, inventories)).ToList();
        return conditions.Contains(null) ? null : string.Join(", ", conditions);
    }

    private static string? Of(string condition, IReadOnlyList<AwxInventory> inventories)
    {
        if (Condition().Match(condition) is not { Success: true } read) return null;
        var (field, how, values) = (read.Groups["field"].Value, read.Groups["how"].Value, read.Groups["value"].Value.Split(','));
        if (how != "in" && values.Length > 1) return null;
        switch (field)
        {
            case "name" when how == "startswith":
                return $"name={values[0]}*";
            case "name" when values.All(v => inventories.Any(i => i.ByName.ContainsKey(v))):
                return $"name={string.Join('|', values)}";
            // AWX matches only a group's direct members, but a Cavra group also includes the hosts of its child groups. Only leaf groups
            // are equivalent.
            case "groups__name" when how != "startswith" && values.All(v => IsPlain(v, inventories)):
                return $"group={string.Join('|', values)}";
            case "inventory__name" when how != "startswith":
                var named = values.Select(v => inventories.FirstOrDefault(i => i.Key.Name == v)?.Group).ToList();
                return named.Contains(null) ? null : $"group={string.Join('|', named)}";
            default:
                return null;
        }
    }

    private static bool IsPlain(string group, IReadOnlyList<AwxInventory> inventories)
    {
        var found = inventories.SelectMany(i => i.Groups).Where(g => g.Name == group).ToList();
        return found.Count > 0 && found.TrueForAll(g => g.Children.Count == 0);
    }

    [GeneratedRegex(@"\s+and\s+", RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex And();

    [GeneratedRegex("""
        \A(?<field>name|groups__name|inventory__name)(__(?<how>exact|in|startswith))?="?(?<value>[A-Za-z0-9_.,-]+)"?\z
        """, RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Condition();
}
