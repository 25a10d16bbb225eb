using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Converts an Ansible host. Connection variables become its connection settings, and other variables become labels.</summary>
internal static class AnsibleHostConverter
{
    /// <summary>The name of the variable that sets a host's environment.</summary>
    public const string EnvironmentKey = "cavra_environment";

    /// <summary>The name of the variable that sets a host's SSH key exchange algorithms.</summary>
    public const string KeyExchangeKey = "cavra_key_exchange";

    private static readonly string[] SshArgumentKeys = ["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"];

    private static readonly string[] PasswordKeys = ["ansible_become_password", "ansible_become_pass", "ansible_sudo_pass"];

    private static readonly string[] LoginPasswordKeys = ["ansible_password", "ansible_ssh_pass", "ansible_ssh_password", "ansible_paramiko_pass"];

    private static readonly string[] SettingKeys =
    [
        "ansible_connection", "ansible_host", "ansible_ssh_host", "ansible_port", "ansible_ssh_port", "ansible_user", "ansible_ssh_user",
        "ansible_ssh_executable", EnvironmentKey, KeyExchangeKey, .. SshArgumentKeys,
    ];

    /// <summary>Adds the host to the builder, or skips it if Ansible might connect to it in another way.</summary>
    /// <param name="hostVariables">The host's own variables, which override those of its groups.</param>
    /// <param name="scope">The groups and variables that the host inherits.</param>
    /// <param name="order">The order of preference for turning variables into labels.</param>
    public static void AddHost(
        HostFileBuilder builder, string name, int line, Dictionary<string, string?> hostVariables, AnsibleGroupScope scope, LabelRanker order)
    {
        var template = new AnsibleTemplateExpander(name, key => GetRawValue(key) ?? GetRawValue(AnsibleVariableReader.HiddenPrefix + key));
        // Ansible prefers the older names.
        var address = GetSetting("ansible_ssh_host") ?? GetSetting("ansible_host");
        var user = GetSetting("ansible_ssh_user") ?? GetSetting("ansible_user");
        var arguments = string.Join(' ', SshArgumentKeys.Select(GetSetting));
        var jumpChain = ParseJumpHosts(address ?? name, user, arguments);
        if ((FindUnknownSetting(GetSetting) ?? FindUnknownArgument(arguments, jumpChain)) is { } reason)
        {
            builder.SkipHost(name, reason, address);
            return;
        }

        var labelTemplate = new AnsibleTemplateExpander(name, key => SecretFieldDetector.IsLikelySecret(key, "") ? null : GetRawValue(key));
        var labels = hostVariables.Where(v => AnsibleGroupScope.IsLabelVariable(v.Key))
            .Concat(scope.Labels.Where(l => !hostVariables.ContainsKey(l.Key)));
        labels = order.SortByUsefulness(labels).Select(l => new KeyValuePair<string, string?>(l.Key, labelTemplate.Expand(l.Value)));
        // Always put the group label first, because selectors rely on it.
        if (scope.GroupLabel is not null)
            labels = labels.Where(l => l.Key != LabelSelectorTerm.GroupKey).Prepend(new(LabelSelectorTerm.GroupKey, scope.GroupLabel));
        if (PasswordKeys.Any(key => GetRawValue(key) is not null)) builder.RecordSkippedPassword(name);
        if (GetSetting("ansible_become") is { } become && IsTruthy(become))
            builder.RecordBecomeUser(name, GetSetting("ansible_become_user") ?? "root");
        builder.AddHost(new ListedHost(name, line)
        {
            Address = address,
            Port = builder.ParsePort(GetSetting("ansible_ssh_port") ?? GetSetting("ansible_port"), line),
            User = user,
            JumpChain = jumpChain,
            BecomeMethod = builder.ParseBecomeMethod(GetSetting("ansible_become_method")),
            KeyExchange = GetSetting(KeyExchangeKey),
            Environment = builder.ParseEnvironment(GetSetting(EnvironmentKey), line),
            Labels = builder.BuildLabels(labels),
        });

        string? GetRawValue(string key) => hostVariables.TryGetValue(key, out var value) ? value : scope.GetVariable(key);

        string? GetSetting(string key) => template.Expand(GetRawValue(key))?.Trim() is { Length: > 0 } text ? text : null;
    }

    // Values are not quoted, because they can be secret.
    private static string? FindUnknownSetting(Func<string, string?> getSetting)
    {
        if (getSetting(AnsibleVariableReader.ProblemKey) is { } problem)
            return $"{problem}, and could change the address, port or login. {AnsibleInventoryReader.ExportAdvice}";
        if (SettingKeys.FirstOrDefault(key => AnsibleTemplateExpander.ContainsTemplate(getSetting(key) ?? "")) is { } unknown)
            return $"{unknown} is encrypted, or is a template that only Ansible can expand. Replace it with its value";
        if (getSetting("ansible_connection") is { } connection && !IsSshConnection(connection))
            return $"Ansible uses the {HostSelector.SanitizeForMessage(connection)} connection type instead of SSH";
        if (LoginPasswordKeys.FirstOrDefault(key => getSetting(key) is not null) is { } password)
            return $"{password} is set, but Cavra logs in only with keys and certificates";
        return getSetting("ansible_ssh_executable") is { } program && Path.GetFileName(program) != "ssh"
            ? "ansible_ssh_executable replaces ssh with another program"
            : null;
    }

    private static string? FindUnknownArgument(string arguments, ImmutableArray<ListedHost> jumpChain)
    {
        if (SshJumpHop.FindDestinationOption(arguments) is { } option)
            return $"{option} in the SSH arguments can change the address, port or login. Use ansible_host, ansible_port and ansible_user";
        return jumpChain.IsDefault ? SshJumpHop.UnsupportedProxyReason : null;
    }

    private static bool IsTruthy(string text) => text.Trim().ToLowerInvariant() is "true" or "yes" or "on" or "1";

    private static bool IsSshConnection(string connection) =>
        connection.Replace("ansible.builtin.", "", StringComparison.Ordinal).Replace("ansible.legacy.", "", StringComparison.Ordinal).Trim()
            is "" or "ssh" or "smart" or "paramiko" or "paramiko_ssh";

    private static ImmutableArray<ListedHost> ParseJumpHosts(string address, string? user, string arguments)
    {
        // Ansible passes the address to ssh, so that is also the value of %n.
        var hops = SshJumpHop.FromSshArguments(arguments)?.Select(hop => hop.ExpandTokens(address, address, user)).ToList();
        return hops is null || hops.Contains(null)
            ? default
            : [.. hops.OfType<SshJumpHop>().Select(h => new ListedHost(h.Host, 0) { User = h.User, Port = h.Port })];
    }
}
