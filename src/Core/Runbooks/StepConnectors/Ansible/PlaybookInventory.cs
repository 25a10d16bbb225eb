using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Writes a step's hosts, and the other hosts that it can see, as an Ansible inventory. Each word of the <c>group</c> and <c>role</c>
/// labels becomes a group. Other labels become <c>KEY_VALUE</c> groups, because the value alone could mislead (<c>backs_up=web</c>). Labels
/// are also written as host variables, so an imported inventory keeps its variables.
/// </summary>
internal static class PlaybookInventory
{
    /// <summary>Labels that are not written as variables, because their names are reserved in a play.</summary>
    private static readonly string[] Reserved =
        [LabelTerm.GroupKey, LabelTerm.AliasKey, "environment", "name", "port", "hosts", "tags", "vars", "roles", "tasks", "order", "serial", "when"];

    public static string Write(ImmutableArray<PlannedHost> hosts, ImmutableArray<KnownHost> others)
    {
        var shared = hosts.GroupBy(h => h.Address, StringComparer.Ordinal).Where(g => g.Count() > 1).Select(g => g.Key)
            .ToHashSet(StringComparer.Ordinal);
        // Sort all hosts together by name. In a rolling update the step's own hosts change with each wave, and a template that lists all
        // hosts must give the same result.
        var all = hosts.Select(h => (h.Name, Labels: Labels(h), Text: Login(h, shared.Contains(h.Address) ? h.Name : h.Address)))
            .Concat(others.Select(o => (o.Name, o.Labels, Text: "ansible_host: " + PlaybookVariables.Text(o.Address))))
            .OrderBy(h => h.Name, StringComparer.Ordinal).ToList();
        var yaml = new StringBuilder("all:\n  hosts:\n");
        foreach (var (name, labels, text) in all)
        {
            yaml.Append(CultureInfo.InvariantCulture, $"    {PlaybookVariables.Quoted(name)}: {{{text}");
            foreach (var (key, value) in labels.Where(l => IsName(l.Key) && !Reserved.Contains(l.Key)))
                yaml.Append(CultureInfo.InvariantCulture, $", {key}: {PlaybookVariables.Label(value)}");
            yaml.Append("}\n");
        }

        var groups = all.SelectMany(h => GroupsOf(h.Labels).Select(group => (Group: group, h.Name)))
            .ToLookup(g => g.Group, g => g.Name, StringComparer.Ordinal);
        if (groups.Count > 0)
            yaml.Append("  children:\n");
        foreach (var group in groups.OrderBy(g => g.Key, StringComparer.Ordinal))
            yaml.Append(CultureInfo.InvariantCulture, $"    {PlaybookVariables.Quoted(group.Key)}: {{hosts: {{")
                .AppendJoin(", ", group.Select(name => PlaybookVariables.Quoted(name) + ": {}")).Append("}}\n");
        return yaml.ToString();
    }

    /// <summary>Returns the Ansible groups that a host belongs to.</summary>
    public static IEnumerable<string> GroupsOf(PlannedHost host) => GroupsOf(Labels(host));

    private static IEnumerable<string> GroupsOf(ImmutableSortedDictionary<string, string> labels) => labels
        .SelectMany(l => l.Key is LabelTerm.GroupKey or "role" ? l.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            : l.Key == LabelTerm.AliasKey ? [] : [AsName($"{l.Key}_{l.Value}")])
        .Where(g => g is not ("all" or "ungrouped"))
        .Distinct(StringComparer.Ordinal);

    /// <summary>Formats the Ansible connection variables for one of the step's own hosts.</summary>
    /// <param name="address">The host's address, or its name if several hosts share that address.</param>
    private static string Login(PlannedHost host, string address)
    {
        var yaml = new StringBuilder("ansible_host: ").Append(PlaybookVariables.Text(address))
            .Append(CultureInfo.InvariantCulture, $", ansible_port: {host.Port}, ansible_user: {PlaybookVariables.Text(host.User)}")
            .Append(CultureInfo.InvariantCulture, $", ansible_become_method: {(host.BecomeMethod == BecomeMethod.Doas ? "doas" : "sudo")}");
        if (host.BecomeCredential is { } password)
            yaml.Append(", ansible_become_password: ")
                .Append(PlaybookVariables.Quoted($"{{{{ lookup('file', '{ConnectorLaunch.Credentials}/{password}') }}}}"));
        return yaml.ToString();
    }

    private static ImmutableSortedDictionary<string, string> Labels(PlannedHost host) =>
        host.Labels ?? ImmutableSortedDictionary<string, string>.Empty;

    private static string AsName(string text) => string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    private static bool IsName(string key) =>
        !char.IsAsciiDigit(key[0]) && !key.StartsWith("ansible_", StringComparison.Ordinal) && key.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
}
