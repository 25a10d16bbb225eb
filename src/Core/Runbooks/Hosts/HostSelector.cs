using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>The hosts that a selector names, ordered by name; or why there are none.</summary>
/// <param name="Hosts">The hosts; empty with a problem.</param>
/// <param name="Problem">A sentence for the person who wrote the selector, or null.</param>
public sealed record HostSelection(ImmutableArray<InventoryHost> Hosts, string? Problem);

/// <summary>
/// Finds the hosts that a runbook or an input names: by name (<c>web-1, web-2</c>, <c>web-*</c>, <c>all</c>), or by labels that must all fit
/// (<c>role=web, site=fra|ams</c>). Labels also narrow <c>all</c> and patterns.
/// </summary>
public static class HostSelector
{
    /// <summary>Most hosts that one step may act on.</summary>
    public const int MaxHosts = 1000;

    /// <summary>The word for every host of the environment; no host has this name.</summary>
    public const string All = "all";

    /// <summary>Most characters of a selector: so many names of full length.</summary>
    public const int MaxLength = MaxHosts * (InventoryHost.MaxName + 2);

    /// <summary>Selects among the hosts of one environment.</summary>
    public static HostSelection Select(string selector, IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
    {
        if (selector.Length > MaxLength) return None($"The selector has more than {MaxLength} characters; select by label instead.");
        var parts = selector.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0) return None("The selector is empty. Specify host names (web-1, web-2), labels (role=web, site=fra) or all.");
        var scope = new SelectorScope(inventory, environment);
        var labels = new List<LabelTerm>();
        foreach (var part in parts.Where(IsLabel))
        {
            if (LabelTerm.Parse(part) is not { } term) return None(
                $"'{Shown(part)}' is not a valid label selector. Use a form such as role=web or site=fra|ams.");
            labels.Add(term);
        }

        var named = parts.Where(p => !IsLabel(p)).ToList();
        var names = named.Where(p => !IsPattern(p)).ToList();
        if (names.Count > 0 && labels.Count > 0) return None($"'{Shown(selector)}' mixes names and labels. Use either names or labels.");
        if (scope.NamesProblem(names) is { } unknown) return None(unknown);
        var found = names.Select(n => scope.Named(n)!).ToHashSet<InventoryHost>(ReferenceEqualityComparer.Instance);
        foreach (var pattern in named.Where(IsPattern))
        {
            var prefix = pattern == All ? "" : pattern[..^1];
            var matches = scope.Hosts.Where(h => h.Name.StartsWith(prefix, StringComparison.Ordinal)).ToList();
            if (matches.Count == 0) return None(scope.NoPrefix(prefix));
            found.UnionWith(matches);
        }

        var hosts = (named.Count > 0 ? found.AsEnumerable() : scope.Hosts).Where(h => labels.TrueForAll(l => l.Fits(h))).ToList();
        return hosts.Count == 0 ? None(scope.NoLabel(labels)) : Check(hosts, inventory);
    }

    /// <summary>A user's text as messages may quote it.</summary>
    internal static string Shown(string text) =>
        new([.. (text.Length <= 80 ? text : text[..77] + "...").Select(c => char.IsControl(c) ? ' ' : c)]);

    private static bool IsLabel(string part) => part.Contains('=', StringComparison.Ordinal);

    private static bool IsPattern(string part) => part == All || part.EndsWith('*');

    private static HostSelection Check(List<InventoryHost> hosts, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        if (hosts.Count > MaxHosts)
        {
            return None(string.Create(
                CultureInfo.InvariantCulture, $"The selector matches {hosts.Count:N0} hosts, but a step can run on at most {MaxHosts:N0}."));
        }

        hosts.Sort((a, b) => NaturalOrder.Instance.Compare(a.Name, b.Name));
        var problem = hosts.Select(h => JumpHosts.Problem(h, inventory)).FirstOrDefault(p => p is not null);
        return problem is null ? new([.. hosts], null) : None(problem);
    }

    private static HostSelection None(string problem) => new([], problem);
}
