using Cavra.Actors.Importers.Ansible;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Holds all inventories of an AWX export and resolves the hosts that a job template targets.</summary>
internal sealed class AwxInventoryResolver
{
    /// <summary>The maximum number of hosts that a step's <c>inventory</c> field can select.</summary>
    private const int MaxVisibleHosts = 1000;

    private readonly List<AwxInventory> _inventories = [];
    private readonly Dictionary<AwxInventory, AwxHost?> _conflictingHosts = [];
    private readonly Dictionary<RunbookDraft, (string Input, AwxHostScope Scope)> _limitInputs = [];

    internal AwxInventoryResolver(RawMap export)
    {
        foreach (var map in ((export["inventory"] as RawList)?.Items ?? []).OfType<RawMap>())
        {
            var key = AwxKey.FromObject(map);
            var (name, i) = (ToGroupName(key.Name), 2);
            while (_inventories.Exists(o => o.GroupName == name)) name = $"{ToGroupName(key.Name)}_{i++}";
            _inventories.Add(new AwxInventory(key, map, name));
        }
    }

    internal IReadOnlyList<AwxInventory> All => _inventories;

    /// <summary>Returns the first inventory that contains the host. Cavra defines each host only once.</summary>
    internal AwxInventory GetOwningInventory(string host) => _inventories.Find(i => !i.IsComputed && i.HostsByName.ContainsKey(host))!;

    /// <summary>
    /// Returns the <c>hosts</c> value for a template's step: a selector, or a reference to an input if the template prompts for hosts.
    /// </summary>
    internal string ResolveHosts(RawMap template, RunbookDraft draft)
    {
        var scope = ResolveScope(template, draft);
        var limit = template.GetText("limit")?.Trim() ?? "";
        var selector = scope is null ? null : ApplyLimit(limit, scope);
        if (scope is not null && selector is null)
            draft.AddOpenPoint(
                template["limit"]!.Line, $"limit: {limit}", "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra)");
        var promptField = template.Fields.FirstOrDefault(f => f is
        {
            Name: "ask_limit_on_launch" or "ask_inventory_on_launch", Value: RawScalar { IsTruthy: true },
        });
        if (promptField is null) return selector ?? draft.GetOrAddHostsInput(template.Line);
        var name = draft.Inputs.Exists(i => i.Name == "hosts") ? "target_hosts" : "hosts";
        draft.Inputs.Add(new DraftInput(promptField.Line, name)
        {
            Type = "hosts",
            Default = selector,
            IsRequired = selector is null,
            Description = "Names (web-1, web-2) or labels (group=web)",
        });
        draft.ReportMissing(promptField.Line, $"the rule that limits {promptField.Name} to hosts in the AWX inventory",
            $"the input {name} accepts any host in the environment; use a fixed selector to restrict it");
        if (scope is not null && template.IsFieldTruthy("ask_limit_on_launch")) _limitInputs[draft] = (name, scope);
        return $"{{{{inputs.{name}}}}}";
    }

    /// <summary>
    /// Returns the selector for a template's whole inventory if its step runs on only some of those hosts, or null. In AWX, a limit does not
    /// remove hosts from <c>groups</c> and <c>hostvars</c>.
    /// </summary>
    internal string? FindVisibleHosts(RawMap template, string stepHosts) =>
        !template.IsFieldTruthy("ask_inventory_on_launch") && AwxKey.FromReference(template["inventory"]) is { } key
        && _inventories.Find(i => i.Key.Matches(key)) is { IsComputed: false, IsLocal: false, Hosts.Count: > 0 and <= MaxVisibleHosts } inventory
        && stepHosts != $"group={inventory.GroupName}"
            ? $"group={inventory.GroupName}"
            : null;

    /// <summary>
    /// Converts a schedule's <c>limit</c> to an input assignment. Returns null if the template does not prompt for a limit or the limit is
    /// ambiguous.
    /// </summary>
    internal string? ConvertLimitToInput(RunbookDraft draft, string limit) =>
        _limitInputs.TryGetValue(draft, out var limitInput) && ApplyLimit(limit, limitInput.Scope) is { } hosts
            ? $"{limitInput.Input}={hosts}"
            : null;

    /// <summary>
    /// Returns the hosts of a template's inventory, or null if the user must specify them. That case is reported as an open issue unless
    /// the template prompts for the inventory.
    /// </summary>
    private AwxHostScope? ResolveScope(RawMap template, RunbookDraft draft)
    {
        if (AwxKey.FromReference(template["inventory"]) is not { } key)
        {
            if (!template.IsFieldTruthy("ask_inventory_on_launch"))
                draft.AddOpenPoint(template.Line, "no inventory", "set 'hosts' to host names (web-1) or labels (group=web)");
            return null;
        }

        var line = template["inventory"]!.Line;
        var inventory = _inventories.Find(i => i.Key.Matches(key));
        if (inventory is { IsComputed: true })
        {
            List<AwxInventory> others = [.. _inventories.Where(i => !i.IsComputed)];
            if (AwxFilterTranslator.ToSelector(inventory.HostFilter, others) is { } selector)
            {
                draft.ReportMissing(line, $"the inventory {key.Name}, which selects hosts with a filter",
                    $"the selector {selector} searches all hosts in the environment, so import the hosts from all of your AWX inventories");
                return new(selector, others, IncludesAllHosts: false);
            }

            draft.AddOpenPoint(line, $"the inventory {key.Name}, which selects hosts with a filter",
                "set 'hosts' to labels that match the same hosts as the filter (group=web, site=fra)");
            return null;
        }

        if (inventory is { IsLocal: true })
        {
            draft.AddOpenPoint(line, $"the inventory {key.Name}, which runs the playbook on the AWX server itself",
                "choose an inventory host with the tools that the playbook needs, and run the plays on that host");
            return null;
        }

        if (inventory is null)
            draft.ReportMissing(line, $"the inventory {key.Name}, which is missing from the AWX export",
                $"add its hosts to the group {ToGroupName(key.Name)}, or set 'hosts' on the step");
        else if (FindConflictingHost(inventory) is { } host)
            draft.AddOpenPoint(line, $"the inventory {key.Name}, whose host {host.Name} is also in another inventory with different groups or variables",
                "each host can be defined only once, so merge its definitions in the host files");
        return new($"group={inventory?.GroupName ?? ToGroupName(key.Name)}", inventory is null ? [] : [inventory], IncludesAllHosts: true);
    }

    /// <summary>Returns the selector for the hosts in the scope that match the limit, or null if the limit is ambiguous.</summary>
    private static string? ApplyLimit(string limit, AwxHostScope scope)
    {
        if (limit.Length == 0) return scope.Selector;
        List<string> groups = [.. scope.Inventories.SelectMany(i => i.Groups).Select(g => g.Name)];
        bool? IsHost(string word) => scope.Inventories.Count == 0 ? null : scope.ContainsHost(word) ? true : groups.Contains(word) ? false : null;
        // In Ansible, a pattern such as `web*` also matches group names.
        var isUnambiguous = !limit.Split(',', ':').Select(p => p.Trim(' ', '&', '!')).Any(p => p.EndsWith('*') && p.Length > 1
            && groups.Exists(g => g.StartsWith(p[..^1], StringComparison.Ordinal)));
        return (isUnambiguous ? AnsibleHostPatternConverter.ToSelector(limit, IsHost) : null) switch
        {
            null => null,
            "all" => scope.Selector,
            var labels when labels.Contains('=', StringComparison.Ordinal) => $"{labels}, {scope.Selector}",
            var names when scope.IncludesAllHosts && names.Split(", ").All(scope.ContainsHost) => names,
            var names => $"name={names.Replace(", ", "|", StringComparison.Ordinal)}, {scope.Selector}",
        };
    }

    /// <summary>
    /// Returns the first host that another inventory defines differently, or null. The result is cached because templates share
    /// inventories.
    /// </summary>
    private AwxHost? FindConflictingHost(AwxInventory inventory)
    {
        if (_conflictingHosts.TryGetValue(inventory, out var cached))
            return cached;
        return _conflictingHosts[inventory] = inventory.Hosts.FirstOrDefault(h =>
            !h.IsLocal && _inventories.Exists(i => !i.IsComputed && i.HostsByName.TryGetValue(h.Name, out var other) && !other.HasSameDefinition(h)));
    }

    private static string ToGroupName(string name) => "inventory_" + ImportedRunbook.CreateIdFromTitle(name)["rb-".Length..].Replace('-', '_');
}

/// <summary>The set of hosts that a template's <c>limit</c> selects from.</summary>
/// <param name="Selector">The selector that matches every host in the set.</param>
/// <param name="Inventories">The inventories that contain the hosts. Empty if they are not in the export.</param>
/// <param name="IncludesAllHosts">Whether the set includes every host of those inventories.</param>
internal sealed record AwxHostScope(string Selector, IReadOnlyList<AwxInventory> Inventories, bool IncludesAllHosts)
{
    internal bool ContainsHost(string host) => Inventories.Any(i => i.HostsByName.ContainsKey(host));
}
