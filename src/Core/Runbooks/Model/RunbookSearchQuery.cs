using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Searches runbooks by free text, such as the text of an alert. Each word must appear in the title, ID, owner, tags, description or step
/// names, or be a prefix of the name of a host that a step may run on. Word endings are ignored, so "expiry" finds "expiring".
/// </summary>
public sealed class RunbookSearchQuery
{
    // Limits how many hosts a name prefix expands to. An exact host name is always found.
    private const int MaxHostsPerPrefix = 50;

    private const int OtherEndingDistance = 1;
    private const int DescriptionDistance = 4;
    private const int MinStemLength = 4;

    // English word endings, longest first.
    private static readonly ImmutableArray<string> Endings =
        ["ations", "ation", "ments", "ment", "ions", "ures", "ion", "ing", "ies", "ure", "al", "ed", "es", "e", "s", "y"];

    // Common words in alert text that do not help to identify a runbook.
    private static readonly ImmutableHashSet<string> IgnoredTerms =
        ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "a", "an", "at", "for", "in", "of", "on", "the");

    private readonly ImmutableArray<(string Text, Lazy<ImmutableArray<InventoryHost>> Hosts)> _words;

    /// <summary>Creates a query from search text. Text that is null or has no words matches every runbook.</summary>
    /// <param name="inventory">The tenant's hosts by name.</param>
    public RunbookSearchQuery(string? text, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var words = (text ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Distinct(StringComparer.OrdinalIgnoreCase);
        _words = [.. words.Where(w => !IgnoredTerms.Contains(w))
            .Select(w => (w, new Lazy<ImmutableArray<InventoryHost>>(() => FindHostsByPrefix(w, inventory))))];
    }

    /// <summary>Returns whether the runbook matches every search word.</summary>
    public bool MatchesRunbook(Runbook runbook) => GetMatchDistance(runbook) is not null;

    /// <summary>
    /// Ranks a runbook against the search words, where lower is better. Returns 0 for a direct match, a higher number for an indirect match (a
    /// different word ending, a group of hosts, or the description), or null if the runbook does not match.
    /// </summary>
    public int? GetMatchDistance(Runbook runbook)
    {
        var sum = 0;
        foreach (var (text, hosts) in _words)
        {
            if (EnumerateNames(runbook).Any(name => ContainsIgnoreCase(name, text))
                || runbook.EnumerateAllSteps().Any(s => HasMatchingHostTarget(s.Step, text))) continue;
            if (hosts.Value.Select(h => GetHostMatchDistance(runbook, h)).Append(GetStemMatchDistance(runbook, text)).Min() is not { } distance)
                return null;
            sum += distance;
        }

        return sum;
    }

    private static IEnumerable<string?> EnumerateNames(Runbook runbook) => [runbook.Title, runbook.RunbookId, runbook.Owner, .. runbook.Tags];

    private static int? GetStemMatchDistance(Runbook runbook, string word)
    {
        var ending = Endings.FirstOrDefault(e => word.Length - e.Length >= MinStemLength && word.EndsWith(e, StringComparison.OrdinalIgnoreCase));
        var stem = word[..^(ending?.Length ?? 0)];
        if (EnumerateNames(runbook).Any(name => HasWordStartingWith(name, stem))) return OtherEndingDistance;
        return HasWordStartingWith(runbook.Description, stem) || runbook.EnumerateAllSteps().Any(s => HasWordStartingWith(s.Step.Name, stem))
            ? DescriptionDistance
            : null;
    }

    private static bool HasWordStartingWith(string? text, string prefix)
    {
        for (var at = -1; text is not null && (at = text.IndexOf(prefix, at + 1, StringComparison.OrdinalIgnoreCase)) >= 0;)
        {
            if (at == 0 || !char.IsLetterOrDigit(text[at - 1])) return true;
        }

        return false;
    }

    private static ImmutableArray<InventoryHost> FindHostsByPrefix(string word, IReadOnlyDictionary<string, InventoryHost> inventory) =>
        inventory.TryGetValue(word, out var host)
            ? [host]
            : [.. inventory.Values.Where(h => h.Name.StartsWith(word, StringComparison.OrdinalIgnoreCase)).Take(MaxHostsPerPrefix)];

    private static bool ContainsIgnoreCase(string? text, string word) => text?.Contains(word, StringComparison.OrdinalIgnoreCase) == true;

    private static bool HasMatchingHostTarget(RunbookStep step, string word) => step.Targets.Any(t =>
        t.StartsWith(TargetLockNames.HostPrefix, StringComparison.Ordinal)
            && t.AsSpan(TargetLockNames.HostPrefix.Length).StartsWith(word, StringComparison.OrdinalIgnoreCase));

    private static int? GetHostMatchDistance(Runbook runbook, InventoryHost host) =>
        host.MissingSince is null && (runbook.Environments.IsEmpty || runbook.Environments.Contains(host.Environment))
            ? runbook.EnumerateAllSteps().Where(s => CanSelectHost(s.Step.Hosts, host))
                .Select(s => (int?)GetSelectorMatchDistance(runbook, s.Step.Hosts, host)).Min()
            : null;

    /// <summary>
    /// Ranks how specifically the selectors target a host: 0 by name, 1 by group, 2 for all hosts, and 3 if the operator chooses the hosts
    /// through an input.
    /// </summary>
    private static int GetSelectorMatchDistance(Runbook runbook, ImmutableArray<string> selectors, InventoryHost host)
    {
        if (selectors.Contains(host.Name)) return 0;
        if (selectors.Contains(HostSelector.All)) return 2;
        if (!selectors.Any(InputTemplateParser.HasTemplate)) return 1;
        var defaults = runbook.Inputs.Where(
            i => i.Default is not null && selectors.Any(s => InputTemplateParser.GetReferencedNames([s]).Contains(i.Name))).ToList();
        return defaults.Exists(i => i.Default == host.Name) ? 0 : defaults.Exists(i => CanSelectHost([i.Default!], host)) ? 1 : 3;
    }

    /// <summary>
    /// Returns whether the selectors could match the host, following the rules of <see cref="HostSelector"/>. A template is assumed to
    /// match any host.
    /// </summary>
    private static bool CanSelectHost(ImmutableArray<string> selectors, InventoryHost host)
    {
        if (selectors.IsEmpty) return false;
        var parts = selectors.SelectMany(s => s.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        var terms = parts.ToLookup(p => p.Contains('=', StringComparison.Ordinal));
        return terms[true].All(p => InputTemplateParser.HasTemplate(p) || LabelSelectorTerm.Parse(p)?.MatchesHost(host) == true)
            && (!terms[false].Any() || terms[false].Any(p => InputTemplateParser.HasTemplate(p) || MatchesHostName(host, p)));
    }

    private static bool MatchesHostName(InventoryHost host, string part) =>
        part == HostSelector.All || part == host.Name || (part.EndsWith('*') && host.Name.StartsWith(part[..^1], StringComparison.Ordinal));
}
