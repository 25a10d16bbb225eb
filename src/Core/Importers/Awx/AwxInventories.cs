using Cavra.Actors.Importers.Ansible;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Holds all inventories of an AWX export and resolves the hosts that a job template targets.</summary>
internal sealed class AwxInventories
{
    private readonly List<AwxInventory> _all = [];
    private readonly Dictionary<AwxInventory, AwxHost?> _unclear = [];
    private readonly Dictionary<RunbookDraft, (string Input, AwxScope Scope)> _asked = [];

    internal AwxInventories(RawMap export)
    {
        foreach (var map in ((export["inventory"] as RawList)?.Items ?? []).OfType<RawMap>())
        {
            var key = AwxKey.OfObject(map);
            var (name, i) = (GroupOf(key.Name), 2);
            while (_all.Exists(o => o.Group == name)) name = $"{GroupOf(key.Name)}_{i++}";
            _all.Add(new AwxInventory(key, map, name));
        }
    }

    internal IReadOnlyList<AwxInventory> All => _all;

    /// <summary>Returns the first inventory that contains the host. Cavra defines each host only once.</summary>
    internal AwxInventory OwnerOf(string host) => _all.Find(i => !i.IsFound && i.ByName.ContainsKey(host))!;

    /// <summary>
    /// Returns the <c>hosts</c> value for a template's step: a selector, or a reference to an input if the template prompts for hosts.
    /// </summary>
    internal string Hosts(RawMap template, RunbookDraft draft)
    {
        var scope = ScopeOf(template, draft);
        var limit = template.Text("limit")?.Trim() ?? "";
        var selector = scope is null ? null : Narrowed(limit, scope);
        if (scope is not null && selector is null)
            draft.Open(template["limit"]!.Line, $"limit: {limit}", "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra)");
        var question = template.Fields.FirstOrDefault(f => f is
        {
            Name: "ask_limit_on_launch" or "ask_inventory_on_launch", Value: RawScalar { IsYes: true },
        });
        if (question is null) return selector ?? draft.HostsInput(template.Line);
        var name = draft.Inputs.Exists(i => i.Name == "hosts") ? "target_hosts" : "hosts";
        draft.Inputs.Add(new DraftInput(question.Line, name)
        {
            Type = "hosts",
            Default = selector,
            IsRequired = selector is null,
            Description = "Names (web-1, web-2) or labels (group=web)",
        });
        draft.Miss(question.Line, $"the rule that limits {question.Name} to hosts in the AWX inventory",
            $"the input {name} accepts any host in the environment; use a fixed selector to restrict it");
        if (scope is not null && template.IsYes("ask_limit_on_launch")) _asked[draft] = (name, scope);
        return $"{{{{inputs.{name}}}}}";
    }

    /// <summary>
    /// Converts a schedule's <c>limit</c> to an input assignment. Returns null if the template does not prompt for a limit or the limit is
    /// ambiguous.
    /// </summary>
    internal string? Limit(RunbookDraft draft, string limit) =>
        _asked.TryGetValue(draft, out var asked) && Narrowed(limit, asked.Scope) is { } hosts ? $"{asked.Input}={hosts}" : null;

    /// <summary>
    /// Returns the hosts of a template's inventory, or null if the user must specify them. That case is reported as an open issue unless
    /// the template prompts for the inventory.
    /// </summary>
    private AwxScope? ScopeOf(RawMap template, RunbookDraft draft)
    {
        if (AwxKey.Of(template["inventory"]) is not { } key)
        {
            if (!template.IsYes("ask_inventory_on_launch"))
                draft.Open(template.Line, "no inventory", "set 'hosts' to host names (web-1) or labels (group=web)");
            return null;
        }

        var line = template["inventory"]!.Line;
        var inventory = _all.Find(i => i.Key.Fits(key));
        if (inventory is { IsFound: true })
        {
            List<AwxInventory> others = [.. _all.Where(i => !i.IsFound)];
            if (AwxFilter.Selector(inventory.Filter, others) is { } found)
            {
                draft.Miss(line, $"the inventory {key.Name}, which selects hosts with a filter",
                    $"the selector {found} searches all hosts in the environment, so import the hosts of every inventory");
                return new(found, others, IsWhole: false);
            }

            draft.Open(line, $"the inventory {key.Name}, which selects hosts with a filter",
                "set 'hosts' to labels that match the same hosts as the filter (group=web, site=fra)");
            return null;
        }

        if (inventory is { IsLocal: true })
        {
            draft.Open(line, $"the inventory {key.Name}, because the playbook runs on the AWX server itself",
                "choose an inventory host with the tools that the playbook needs, and run the plays on that host");
            return null;
        }

        if (inventory is null)
            draft.Miss(line, $"the inventory {key.Name}, which is missing from the AWX export",
                $"add its hosts to the group {GroupOf(key.Name)}, or set 'hosts' on the step");
        else if (Unclear(inventory) is { } host)
            draft.Open(line, $"the inventory {key.Name}: {host.Name} is also in another inventory, with different groups or variables",
                "each host can be defined only once, so merge its definitions in the host files");
        return new($"group={inventory?.Group ?? GroupOf(key.Name)}", inventory is null ? [] : [inventory], IsWhole: true);
    }

    /// <summary>Returns the selector for the hosts in the scope that match the limit, or null if the limit is ambiguous.</summary>
    private static string? Narrowed(string limit, AwxScope scope)
    {
        if (limit.Length == 0) return scope.All;
        List<string> groups = [.. scope.From.SelectMany(i => i.Groups).Select(g => g.Name)];
        bool? IsHost(string word) => scope.From.Count == 0 ? null : scope.Has(word) ? true : groups.Contains(word) ? false : null;
        // In Ansible, a pattern such as `web*` also matches group names.
        var isClear = !limit.Split(',', ':').Select(p => p.Trim(' ', '&', '!')).Any(p => p.EndsWith('*') && p.Length > 1
            && groups.Exists(g => g.StartsWith(p[..^1], StringComparison.Ordinal)));
        return (isClear ? AnsibleHosts.Selector(limit, IsHost) : null) switch
        {
            null => null,
            "all" => scope.All,
            var labels when labels.Contains('=', StringComparison.Ordinal) => $"{labels}, {scope.All}",
            var names when scope.IsWhole && names.Split(", ").All(scope.Has) => names,
            var names => $"name={names.Replace(", ", "|", StringComparison.Ordinal)}, {scope.All}",
        };
    }

    /// <summary>
    /// Returns the first host that another inventory defines differently, or null. The result is cached because templates share
    /// inventories.
    /// </summary>
    private AwxHost? Unclear(AwxInventory inventory)
    {
        if (_unclear.TryGetValue(inventory, out var found)) return found;
        return _unclear[inventory] = inventory.Hosts.FirstOrDefault(h =>
            !h.IsLocal && _all.Exists(i => !i.IsFound && i.ByName.TryGetValue(h.Name, out var other) && !other.IsSame(h)));
    }

    private static string GroupOf(string name) => "inventory_" + ImportedRunbook.IdOf(name)["rb-".Length..].Replace('-', '_');
}

/// <summary>The set of hosts that a template's <c>limit</c> selects from.</summary>
/// <param name="All">The selector that matches every host in the set.</param>
/// <param name="From">The inventories that contain the hosts. Empty if they are not in the export.</param>
/// <param name="IsWhole">Whether the set includes every host of those inventories.</param>
internal sealed record AwxScope(string All, IReadOnlyList<AwxInventory> From, bool IsWhole)
{
    internal bool Has(string host) => From.Any(i => i.ByName.ContainsKey(host));
}
