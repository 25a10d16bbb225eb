using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Writes a step's hosts, and the other hosts that it can see, as an Ansible inventory. Each word of the <c>group</c> and <c>role</c>
/// labels becomes a group. Other labels become <c>KEY_VALUE</c> groups, because the value alone could mislead (<c>backs_up=web</c>). Labels
/// are also written as host variables, so an imported inventory keeps its variables.
/// </summary>
internal static class AnsibleInventoryWriter
{
    /// <summary>Labels that are not written as variables, because their names are reserved in a play.</summary>
    private static readonly string[] ReservedLabels =
        [LabelSelectorTerm.GroupKey, LabelSelectorTerm.AliasKey, "environment", "name", "port", "hosts", "tags", "vars", "roles", "tasks",
            "order", "serial", "when"];

    public static string BuildInventoryYaml(ImmutableArray<PlannedHost> hosts, ImmutableArray<KnownHost> knownHosts)
    {
        var sharedAddresses = hosts.GroupBy(h => h.Address, StringComparer.Ordinal).Where(g => g.Count() > 1).Select(g => g.Key)
            .ToHashSet(StringComparer.Ordinal);
        // Sort all hosts together by name. In a rolling update the step's own hosts change with each wave, and a template that lists all
        // hosts must give the same result.
        var entries = hosts.Select(
            h => (h.Name, Labels: GetLabels(h), Text: FormatConnectionVariables(h, sharedAddresses.Contains(h.Address) ? h.Name : h.Address)))
            .Concat(knownHosts.Select(o => (o.Name, o.Labels, Text: "ansible_host: " + AnsibleVariableFormatter.FormatLiteralString(o.Address))))
            .OrderBy(h => h.Name, StringComparer.Ordinal).ToList();
        var yaml = new StringBuilder("all:\n  hosts:\n");
        foreach (var (name, labels, text) in entries)
        {
            yaml.Append(CultureInfo.InvariantCulture, $"    {AnsibleVariableFormatter.QuoteString(name)}: {{{text}");
            foreach (var (key, value) in labels.Where(l => IsValidVariableName(l.Key) && !ReservedLabels.Contains(l.Key)))
                yaml.Append(CultureInfo.InvariantCulture, $", {key}: {AnsibleVariableFormatter.FormatLabelValue(value)}");
            yaml.Append("}\n");
        }

        var groups = entries.SelectMany(h => GetGroupsFromLabels(h.Labels).Select(group => (Group: group, h.Name)))
            .ToLookup(g => g.Group, g => g.Name, StringComparer.Ordinal);
        if (groups.Count > 0)
            yaml.Append("  children:\n");
        foreach (var group in groups.OrderBy(g => g.Key, StringComparer.Ordinal))
            yaml.Append(CultureInfo.InvariantCulture, $"    {AnsibleVariableFormatter.QuoteString(group.Key)}: {{hosts: {{")
                .AppendJoin(", ", group.Select(name => AnsibleVariableFormatter.QuoteString(name) + ": {}")).Append("}}\n");
        return yaml.ToString();
    }

    /// <summary>Returns the Ansible groups that a host belongs to.</summary>
    public static IEnumerable<string> GetHostGroups(PlannedHost host) => GetGroupsFromLabels(GetLabels(host));

    private static IEnumerable<string> GetGroupsFromLabels(ImmutableSortedDictionary<string, string> labels) => labels
        .SelectMany(l => l.Key is LabelSelectorTerm.GroupKey or "role" ? l.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            : l.Key == LabelSelectorTerm.AliasKey ? [] : [ToGroupName($"{l.Key}_{l.Value}")])
        .Where(g => g is not ("all" or "ungrouped"))
        .Distinct(StringComparer.Ordinal);

    /// <summary>Formats the Ansible connection variables for one of the step's own hosts.</summary>
    /// <param name="address">The host's address, or its name if several hosts share that address.</param>
    private static string FormatConnectionVariables(PlannedHost host, string address)
    {
        var yaml = new StringBuilder("ansible_host: ").Append(AnsibleVariableFormatter.FormatLiteralString(address))
            .Append(CultureInfo.InvariantCulture,
                $", ansible_port: {host.Port}, ansible_user: {AnsibleVariableFormatter.FormatLiteralString(host.User)}");
        // sudo is Ansible's default. As a variable, it would override the become_method of a play or task.
        if (host.BecomeMethod == BecomeMethod.Doas)
            yaml.Append(", ansible_become_method: doas");
        if (host.BecomeCredential is { } credentialId)
            yaml.Append(", ansible_become_password: ")
                .Append(AnsibleVariableFormatter.QuoteString($"{{{{ lookup('file', '{ConnectorLaunch.CredentialsDirectory}/{credentialId}') }}}}"));
        return yaml.ToString();
    }

    private static ImmutableSortedDictionary<string, string> GetLabels(PlannedHost host) =>
        host.Labels ?? ImmutableSortedDictionary<string, string>.Empty;

    private static string ToGroupName(string text) => string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    private static bool IsValidVariableName(string key) =>
        !char.IsAsciiDigit(key[0]) && !key.StartsWith("ansible_", StringComparison.Ordinal) && key.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
}
