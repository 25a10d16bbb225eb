using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Converts an Ansible host. Connection variables become its connection settings, and other variables become labels.</summary>
internal static class AnsibleHost
{
    /// <summary>The name of the variable that sets a host's environment.</summary>
    public const string EnvironmentKey = "cavra_environment";
    private static readonly string[] SshArguments = ["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"];

    private static readonly string[] Passwords = ["ansible_become_password", "ansible_become_pass", "ansible_sudo_pass"];

    /// <summary>Adds the host to the builder, or skips it if Ansible connects to it without SSH.</summary>
    /// <param name="own">The host's own variables, which override those of its groups.</param>
    /// <param name="scope">The groups and variables that the host inherits.</param>
    /// <param name="order">The order of preference for turning variables into labels.</param>
    public static void Add(HostFileBuilder found, string name, int line, Dictionary<string, string?> own, AnsibleScope scope, LabelOrder order)
    {
        var template = new AnsibleTemplate(name, Value);
        if (Filled("ansible_connection") is { } connection && !IsOverSsh(connection))
        {
            found.LeaveOut(name, $"it uses the {HostSelector.Shown(connection)} connection type instead of SSH");
            return;
        }

        var labels = own.Where(v => AnsibleScope.IsLabel(v.Key)).Concat(scope.Labels.Where(l => !own.ContainsKey(l.Key)));
        labels = order.Sort(labels).Select(l => new KeyValuePair<string, string?>(l.Key, template.Fill(l.Value)));
        // Always put the group label first, because selectors rely on it.
        if (scope.Groups is not null) labels = labels.Where(l => l.Key != LabelTerm.GroupKey).Prepend(new(LabelTerm.GroupKey, scope.Groups));
        if (Passwords.Any(key => Value(key) is not null)) found.LeaveOutPassword(name);
        if (Filled("ansible_become") is { } become && IsYes(become)) found.NoteAccount(name, Filled("ansible_become_user") ?? "root");
        found.Add(new ListedHost(name, line)
        {
            Address = Text("ansible_host", "ansible_ssh_host"),
            Port = found.Port(Text("ansible_port", "ansible_ssh_port"), line),
            User = Text("ansible_user", "ansible_ssh_user"),
            Way = Way(found, name, string.Join(' ', SshArguments.Select(Filled))),
            BecomeMethod = found.BecomeMethod(Filled("ansible_become_method")),
            Environment = found.Environment(Text(EnvironmentKey, EnvironmentKey), line),
            Labels = found.Labels(labels),
        });

        string? Value(string key) => own.TryGetValue(key, out var value) ? value : scope.Value(key);

        string? Filled(string key) => template.Fill(Value(key));

        string? Text(string key, string old)
        {
            var text = Filled(key) ?? Filled(old);
            if (text is null || !AnsibleTemplate.IsOne(text)) return string.IsNullOrWhiteSpace(text) ? null : text.Trim();
            found.Problem(line,
                $"{key} of {HostSelector.Shown(name)} is a template that only Ansible can expand: {HostSelector.Shown(text)}. Replace it with its "
                    + "value, or use Ansible to export the hosts as a table (see docs/guides/importing-hosts.md).");
            return null;
        }
    }

    private static bool IsYes(string text) => text.Trim().ToLowerInvariant() is "true" or "yes" or "on" or "1";

    private static bool IsOverSsh(string connection) =>
        connection.Replace("ansible.builtin.", "", StringComparison.Ordinal).Replace("ansible.legacy.", "", StringComparison.Ordinal).Trim()
            is "" or "ssh" or "smart" or "paramiko" or "paramiko_ssh";

    private static ImmutableArray<ListedHost> Way(HostFileBuilder found, string name, string arguments)
    {
        if (Hop.OfArguments(arguments) is { } hops) return [.. hops.Select(h => new ListedHost(h.Host, 0) { User = h.User, Port = h.Port })];
        found.WarnOfProxy(name, "ProxyCommand");
        return default;
    }
}
