using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Maps the columns of a table, or the fields of a JSON object, to host properties. Every other field becomes a label.</summary>
internal sealed class HostFieldMapper
{
    private const string AddressProperty = "address";
    private const string CertificateProperty = "certificate";
    private const string SegmentProperty = "network_segment";

    // Order matters: the first alias present wins, and each field maps to one property. If `name` is present, `hostname` is the address.
    private static readonly (string Part, string[] Words)[] PropertyAliases =
    [
        ("name",
        [
            "name", "host", "hostname", "host_name", "inventory_hostname", "server", "server_name", "servername", "vm", "vm_name", "virtual_machine",
            "machine", "machine_name", "node", "node_name", "nodename", "instance", "instance_name", "computer", "computer_name", "computername",
            "device", "device_name", "fqdn", "dns_name",
        ]),
        (AddressProperty,
        [
            AddressProperty, "ip", "ip_address", "ipaddress", "ansible_host", "ipv4", "ipv4_address", "management_ip", "mgmt_ip", "primary_ip",
            "primary_ip4",
            "internal_ip", "internal_ip_address", "private_ip", "private_ip_address", "private_ipv4", "private_ipv4_address", "ip_internal",
            "ip_private", "host_ip", "server_ip", "vm_ip", "public_ip", "public_ip_address", "public_ipv4", "public_ipv4_address", "external_ip",
            "external_ip_address", "ip_external", "ip_public", "ip_addresses", "fqdn", "hostname", "host_name", "host", "dns_name",
            "private_dns_name", "private_ip_dns_name", "public_dns_name",
        ]),
        ("port", ["port", "ssh_port", "ansible_port"]),
        ("user", ["user", "username", "user_name", "login", "ssh_user", "ansible_user"]),
        ("jump_host", ["jump_host", "jump", "bastion", "proxy_jump"]),
        ("key_credential", ["key_credential", "credential"]),
        ("login_from", ["login_from"]),
        ("key_exchange", ["key_exchange"]),
        (CertificateProperty, [CertificateProperty]),
        ("login_profile", ["login_profile"]),
        (SegmentProperty, [SegmentProperty]),
        ("become_method", ["become_method", "ansible_become_method"]),
        ("become_credential", ["become_credential"]),
        ("host_keys", ["host_keys", "host_key"]),
        ("labels", ["labels", "tags", "tag"]),
        (LabelSelectorTerm.GroupKey, [LabelSelectorTerm.GroupKey, "groups"]),
        ("environment", ["environment", "env"]),
    ];

    // Fields that Cavra generates for a host.
    private static readonly string[] IgnoredFields = ["source", "missing_since", "version", "updated_at", "updated_by", "host_key_fingerprints"];

    private readonly Dictionary<string, int> _columnByProperty = new(StringComparer.Ordinal);
    private readonly List<(string Label, int Index)> _labelColumns = [];
    private string? _addressWarning;
    private bool _isCavraExport;
    private int _missingSinceColumn;

    private HostFieldMapper()
    {
    }

    /// <summary>A label name that more than one field maps to, or null.</summary>
    public string? DuplicateLabel => _labelColumns.GroupBy(l => l.Label, StringComparer.Ordinal).FirstOrDefault(g => g.Count() > 1)?.Key;

    /// <summary>Creates a mapper for the field names, or returns null if none of them is the host name.</summary>
    public static HostFieldMapper? FromFieldNames(IReadOnlyList<string> names)
    {
        var normalized = names.Select(NormalizeFieldName).ToList();
        var fields = new HostFieldMapper
        {
            _isCavraExport = normalized.Contains("host_key_fingerprints"),
            _missingSinceColumn = normalized.IndexOf("missing_since"),
        };
        foreach (var (property, aliases) in PropertyAliases)
        {
            var index = aliases.Select(k => normalized.FindIndex(w => w == k))
                .FirstOrDefault(i => i >= 0 && !fields._columnByProperty.ContainsValue(i), -1);
            if (index >= 0) fields._columnByProperty[property] = index;
        }

        if (!fields._columnByProperty.ContainsKey("name")) return null;
        // Other tools use `certificate` for a TLS certificate, and `network_segment` for their own networks.
        if (!fields._isCavraExport && !fields._columnByProperty.ContainsKey("login_from")) fields._columnByProperty.Remove(CertificateProperty);
        if (!fields._isCavraExport) fields._columnByProperty.Remove(SegmentProperty);
        for (var i = 0; i < normalized.Count; i++)
        {
            if (normalized[i].Length == 0 || fields._columnByProperty.ContainsValue(i)
                || IgnoredFields.Contains(normalized[i], StringComparer.Ordinal)) continue;
            fields._labelColumns.Add((normalized[i], i));
        }

        if (fields._columnByProperty.TryGetValue(AddressProperty, out var addressIndex)
            && fields._labelColumns.Find(l => IsIpAddressField(l.Label)) is { Label: { } otherAddress })
            fields._addressWarning = $"Using '{HostSelector.SanitizeForMessage(names[addressIndex])}' as the host address; '{HostSelector.SanitizeForMessage(otherAddress)}' was imported as a "
                + "label.";
        return fields;
    }

    /// <summary>Converts a row to a host and adds it to the builder.</summary>
    public void AddHostFromRow(IReadOnlyList<RawNode> row, int line, HostFileBuilder builder)
    {
        var name = GetText(row, "name");
        if (name is null)
        {
            builder.AddProblem(line, "The host has no name.");
            return;
        }

        if (_missingSinceColumn >= 0 && row[_missingSinceColumn] is RawScalar { Text.Length: > 0 })
        {
            builder.SkipHost(name, "missing_since says that the source no longer lists the host");
            return;
        }

        if (_addressWarning is not null) builder.AddWarning(_addressWarning);
        var (tagLabels, tagGroups) = HostTagParser.ParseTags(GetValue(row, "labels"));
        var groups = builder.JoinLabelValues(
            LabelSelectorTerm.GroupKey, tagGroups.Concat(HostTagParser.ParseNames(GetValue(row, LabelSelectorTerm.GroupKey))));
        var labels = _labelColumns.Select(l => new KeyValuePair<string, string?>(l.Label, (row[l.Index] as RawScalar)?.Text)).Concat(tagLabels);
        foreach (var (label, _) in _labelColumns.Where(l => row[l.Index] is not RawScalar)) builder.RecordRejectedLabel(label);
        builder.AddHost(new ListedHost(name, line)
        {
            Address = SelectFirstAddress(GetText(row, AddressProperty), name, builder),
            Port = builder.ParsePort(GetText(row, "port"), line),
            User = GetText(row, "user"),
            JumpHost = GetText(row, "jump_host"),
            KeyCredential = GetText(row, "key_credential"),
            Certificate = bool.TryParse(GetText(row, CertificateProperty), out var isCertified) ? isCertified : null,
            LoginProfile = GetText(row, "login_profile") is null ? null : ((RawScalar)GetValue(row, "login_profile")!).IsTruthy,
            NetworkSegment = GetText(row, SegmentProperty),
            LoginFrom = GetText(row, "login_from"),
            KeyExchange = GetText(row, "key_exchange"),
            BecomeMethod = builder.ParseBecomeMethod(GetText(row, "become_method")),
            BecomeCredential = GetText(row, "become_credential"),
            HostKeys = ReadHostKeys(row, line, builder),
            Environment = builder.ParseEnvironment(GetText(row, "environment"), line),
            Labels = builder.BuildLabels(
                groups is null ? labels : labels.Prepend(new(LabelSelectorTerm.GroupKey, groups)), arePublic: _isCavraExport),
        });
    }

    private static bool IsIpAddressField(string fieldName) =>
        PropertyAliases[1].Words.Contains(fieldName, StringComparer.Ordinal) && fieldName.Contains("ip", StringComparison.Ordinal);

    // Virtual machine exports list all of a machine's addresses in one field.
    private static string? SelectFirstAddress(string? addresses, string name, HostFileBuilder builder)
    {
        if (addresses?.Split([' ', ',', ';', '\n'], StringSplitOptions.RemoveEmptyEntries) is not [var first, _, ..])
            return addresses;
        builder.AddWarning($"{HostSelector.SanitizeForMessage(name)} has multiple addresses; using {HostSelector.SanitizeForMessage(first)}.");
        return first;
    }

    // Converts a heading such as "Private IP address" or "IP (internal)" to snake case.
    private static string NormalizeFieldName(string name)
    {
        var normalized = new StringBuilder(name.Length);
        foreach (var c in name.Trim())
        {
            if (c is not (' ' or '-' or '(' or ')' or '[' or ']' or ':' or '#')) normalized.Append(char.ToLowerInvariant(c));
            else if (normalized.Length > 0 && normalized[^1] != '_') normalized.Append('_');
        }

        return normalized.ToString().TrimEnd('_');
    }

    private RawNode? GetValue(IReadOnlyList<RawNode> row, string property) =>
        _columnByProperty.TryGetValue(property, out var index) ? row[index] : null;

    private string? GetText(IReadOnlyList<RawNode> row, string property) =>
        GetValue(row, property) is RawScalar { Text: var text } && !string.IsNullOrWhiteSpace(text) ? text.Trim() : null;

    private ImmutableArray<string> ReadHostKeys(IReadOnlyList<RawNode> row, int line, HostFileBuilder builder)
    {
        var texts = GetValue(row, "host_keys") switch
        {
            RawList list => list.Items.OfType<RawScalar>().Select(i => i.Text).ToList(),
            RawScalar { Text: var text } => [.. text.Split(['\n', ',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            _ => [],
        };
        var (keys, problems) = InventoryHostValidator.ParseHostKeys(texts);
        foreach (var problem in problems) builder.AddProblem(line, "Host key " + problem + ".");
        return texts.Count == 0 ? default : keys;
    }
}
