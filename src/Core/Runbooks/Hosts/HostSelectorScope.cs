using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Holds the selectable hosts of one environment and builds the error messages for selectors that match none of them.</summary>
internal sealed class HostSelectorScope(IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
{
    private const int MaxListedValues = 5;
    private readonly string _environment = environment.ToWireName();
    private ILookup<string, InventoryHost>? _aliases;
    private ImmutableArray<InventoryHost> _hosts;

    /// <summary>The hosts in the environment, excluding those that their inventory source no longer lists.</summary>
    public ImmutableArray<InventoryHost> Hosts => !_hosts.IsDefault ? _hosts
        : _hosts = [.. inventory.Values.Where(h => h.Environment == environment && h.MissingSince is null)];

    /// <summary>Returns the selectable host with this name or alias, or null.</summary>
    public InventoryHost? FindByNameOrAlias(string name)
    {
        if (inventory.TryGetValue(name, out var host) && host.Environment == environment && host.MissingSince is null)
            return host;
        // Build the alias lookup lazily: an environment can have thousands of hosts, and few selectors use aliases.
        _aliases ??= Hosts.Where(h => h.Labels.ContainsKey(LabelSelectorTerm.AliasKey))
            .SelectMany(h => h.Labels[LabelSelectorTerm.AliasKey].Split(' ').Select(a => (Alias: a, Host: h)))
            .ToLookup(a => a.Alias, a => a.Host, StringComparer.Ordinal);
        return _aliases[name].Take(2).ToList() is [var only] ? only : null;
    }

    /// <summary>Returns a failure for the first name that is duplicated or cannot be selected, or null.</summary>
    public HostSelection? ValidateNames(IReadOnlyList<string> names)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var problem = ValidateName(name);
            if (problem is not null) return new([], problem) { Cause = FindCause(name) };
            if (!seen.Add(name)) return new([], $"Host {name} is listed twice.");
        }

        return null;
    }

    /// <summary>Builds the error message for a prefix that matches no host name.</summary>
    public string FormatUnmatchedPrefixError(string prefix) => Hosts.IsEmpty
        ? NoHostsMessage
        : $"No {_environment} host has a name that starts with '{HostSelector.SanitizeForMessage(prefix)}'.{FormatSuggestion(prefix, Hosts.Select(h => h.Name))}";

    /// <summary>
    /// Builds the error message for label conditions that match no host. It names the first condition that matches nothing by itself, or
    /// else the whole combination.
    /// </summary>
    public string FormatUnmatchedLabelsError(IReadOnlyList<LabelSelectorTerm> terms)
    {
        if (Hosts.IsEmpty) return NoHostsMessage;
        if (terms.FirstOrDefault(t => !Hosts.Any(t.MatchesHost)) is not { } term)
            return $"No {_environment} hosts match all the labels in '{HostSelector.SanitizeForMessage(string.Join(", ", terms))}', although each label matches at least one "
                + "host.";
        var knownValues = Hosts.SelectMany(term.GetLabelValues).Distinct(StringComparer.Ordinal).Order(NaturalStringComparer.Instance).ToList();
        if (knownValues.Count == 0)
            return $"No {_environment} hosts have the label "
                + $"'{HostSelector.SanitizeForMessage(term.Key)}'.{FormatSuggestion(term.Key, Hosts.SelectMany(h => h.Labels.Keys))}";
        var suggestion = FormatSuggestion(term.Values[0], knownValues, term.Key + "=");
        if (suggestion.Length == 0)
            suggestion =
                $" Known values: {string.Join(", ", knownValues.Take(MaxListedValues))}{(knownValues.Count > MaxListedValues ? ", ..." : "")}.";
        return $"No {_environment} hosts match '{HostSelector.SanitizeForMessage(term.ToString())}'.{suggestion}";
    }

    private string NoHostsMessage
    {
        get
        {
            var elsewhere = inventory.Values.Where(h => h.MissingSince is null).CountBy(h => h.Environment).OrderBy(e => e.Key)
                .Select(e => $"{e.Value} in {e.Key.ToWireName()}").ToList();
            return $"The inventory has no {_environment} hosts{(elsewhere.Count == 0 ? "" : $" (it has {string.Join(" and ", elsewhere)})")}.";
        }
    }

    private string? ValidateName(string name)
    {
        if (FindByNameOrAlias(name) is not null) return null;
        if (!inventory.TryGetValue(name, out var host))
        {
            return InventoryHost.IsValidName(name)
                ? $"Host {name} is not in the inventory.{FormatSuggestion(name, Hosts.Select(h => h.Name))}"
                : $"'{HostSelector.SanitizeForMessage(name)}' is neither a host name nor a label such as role=web.";
        }

        if (host.Environment != environment) return $"Host {name} belongs to {host.Environment.ToWireName()}, but this run is in {_environment}.";
        return host.MissingSince is null ? null : $"Host {name} is no longer listed by its inventory source {host.Source}.";
    }

    private RefusalCause? FindCause(string name)
    {
        if (inventory.TryGetValue(name, out var host))
            return host.Environment == environment ? null : RefusalCause.ForWrongEnvironment(name, host.Environment);
        if (!InventoryHost.IsValidName(name))
            return null;
        return new(CauseKinds.UnknownTarget) { Names = [name], Suggestion = FindClosest(name, Hosts.Select(h => h.Name)) };
    }

    private static string FormatSuggestion(string word, IEnumerable<string> candidates, string prefix = "") =>
        FindClosest(word, candidates) is { } closest ? $" Did you mean {prefix}{closest}?" : "";

    // Normalize and sort the candidates, because SpellingSuggester expects lowercase words with underscores and returns the first of several
    // equally close matches.
    private static string? FindClosest(string word, IEnumerable<string> candidates)
    {
        var start = word[..Math.Min(1, word.Length)];
        var known = candidates.Distinct(StringComparer.Ordinal)
            .OrderBy(c => !c.StartsWith(start, StringComparison.OrdinalIgnoreCase)).ThenBy(c => c, NaturalStringComparer.Instance)
            .ToLookup(c => c.Replace('-', '_').ToLowerInvariant(), StringComparer.Ordinal);
        return SpellingSuggester.FindClosestMatch(word, known.Select(k => k.Key)) is { } closest ? known[closest].First() : null;
    }
}
