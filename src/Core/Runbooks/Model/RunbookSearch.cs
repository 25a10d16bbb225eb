using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// A search for runbooks by the words that people type, such as those of an alert. Each word stands in the title, id or owner, or is the beginning of
/// the name of a host on which a step may act.
/// </summary>
public sealed class RunbookSearch
{
    // So many hosts that begin with a word are enough to find their runbooks; the whole name always finds its own.
    private const int MostHosts = 50;
    private const string HostTarget = "host:";

    // They join the words of an alert and say nothing of a runbook.
    private static readonly ImmutableHashSet<string> Ignored =
        ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "a", "an", "at", "for", "in", "of", "on", "the");

    private readonly ImmutableArray<(string Text, Lazy<ImmutableArray<InventoryHost>> Hosts)> _words;

    /// <summary>Prepares the search of a text; without a word in it every runbook fits.</summary>
    /// <param name="text">What was typed, or null.</param>
    /// <param name="inventory">The tenant's hosts by name.</param>
    public RunbookSearch(string? text, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var words = (text ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Distinct(StringComparer.OrdinalIgnoreCase);
        _words = [.. words.Where(w => !Ignored.Contains(w)).Select(w => (w, new Lazy<ImmutableArray<InventoryHost>>(() => Named(w, inventory))))];
    }

    /// <summary>Whether a runbook has all the words.</summary>
    public bool Fits(Runbook runbook) => Distance(runbook) is not null;

    /// <summary>
    /// How far a runbook is from the words: 0 when it has them all, more where it acts on other hosts beside the one that was meant; null when it
    /// does not fit.
    /// </summary>
    public int? Distance(Runbook runbook)
    {
        var sum = 0;
        foreach (var (text, hosts) in _words)
        {
            if (Has(runbook.Title, text) || Has(runbook.RunbookId, text) || Has(runbook.Owner, text)
                || runbook.Numbered().Any(s => HasTarget(s.Step, text))) continue;
            if (hosts.Value.Select(h => DistanceTo(runbook, h)).Min() is not { } distance) return null;
            sum += distance;
        }

        return sum;
    }

    private static ImmutableArray<InventoryHost> Named(string word, IReadOnlyDictionary<string, InventoryHost> inventory) =>
        inventory.TryGetValue(word, out var host)
            ? [host]
            : [.. inventory.Values.Where(h => h.Name.StartsWith(word, StringComparison.OrdinalIgnoreCase)).Take(MostHosts)];

    private static bool Has(string? text, string word) => text?.Contains(word, StringComparison.OrdinalIgnoreCase) == true;

    private static bool HasTarget(RunbookStep step, string word) => step.Targets.Any(t =>
        t.StartsWith(HostTarget, StringComparison.Ordinal) && t.AsSpan(HostTarget.Length).StartsWith(word, StringComparison.OrdinalIgnoreCase));

    private static int? DistanceTo(Runbook runbook, InventoryHost host) =>
        host.MissingSince is null && (runbook.Environments.IsEmpty || runbook.Environments.Contains(host.Environment))
            ? runbook.Numbered().Where(s => MaySelect(s.Step.Hosts, host)).Select(s => (int?)DistanceTo(runbook, s.Step.Hosts, host)).Min()
            : null;

    /// <summary>0 for a step that names the host, then one for its group, for every host, and for whatever the person who starts it says.</summary>
    private static int DistanceTo(Runbook runbook, ImmutableArray<string> selectors, InventoryHost host)
    {
        if (selectors.Contains(host.Name)) return 0;
        if (selectors.Contains(HostSelector.All)) return 2;
        if (!selectors.Any(InputTemplate.HasTemplate)) return 1;
        var defaults = runbook.Inputs.Where(i => i.Default is not null && selectors.Any(s => InputTemplate.Names([s]).Contains(i.Name))).ToList();
        return defaults.Exists(i => i.Default == host.Name) ? 0 : defaults.Exists(i => MaySelect([i.Default!], host)) ? 1 : 3;
    }

    /// <summary>As <see cref="HostSelector"/> selects; what an input says may be any host.</summary>
    private static bool MaySelect(ImmutableArray<string> selectors, InventoryHost host)
    {
        if (selectors.IsEmpty) return false;
        var parts = selectors.SelectMany(s => s.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        var terms = parts.ToLookup(p => p.Contains('=', StringComparison.Ordinal));
        return terms[true].All(p => InputTemplate.HasTemplate(p) || LabelTerm.Parse(p)?.Fits(host) == true)
            && (!terms[false].Any() || terms[false].Any(p => InputTemplate.HasTemplate(p) || IsNamed(host, p)));
    }

    private static bool IsNamed(InventoryHost host, string part) =>
        part == HostSelector.All || part == host.Name || (part.EndsWith('*') && host.Name.StartsWith(part[..^1], StringComparison.Ordinal));
}
