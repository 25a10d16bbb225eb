using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Maps the columns of a table, or the fields of a JSON object, to host properties. Every other field becomes a label.</summary>
internal sealed class HostFields
{
    private const string Address = "address";
    private const string Certificate = "certificate";

    // Order matters: the first alias present wins, and each field maps to one property. If `name` is present, `hostname` is the address.
    private static readonly (string Part, string[] Words)[] Meanings =
    [
        ("name",
        [
            "name", "host", "hostname", "host_name", "inventory_hostname", "server", "server_name", "servername", "vm", "vm_name", "virtual_machine",
            "machine", "machine_name", "node", "node_name", "nodename", "instance", "instance_name", "computer", "computer_name", "computername",
            "device", "device_name", "fqdn", "dns_name",
        ]),
        (Address,
        [
            Address, "ip", "ip_address", "ipaddress", "ansible_host", "ipv4", "ipv4_address", "management_ip", "mgmt_ip", "primary_ip", "primary_ip4",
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
        (Certificate, [Certificate]),
        ("become_method", ["become_method", "ansible_become_method"]),
        ("become_credential", ["become_credential"]),
        ("host_keys", ["host_keys", "host_key"]),
        ("labels", ["labels", "tags", "tag"]),
        (LabelTerm.GroupKey, [LabelTerm.GroupKey, "groups"]),
        ("environment", ["environment", "env"]),
    ];

    // Fields that Cavra generates for a host.
    private static readonly string[] Ignored = ["source", "missing_since", "version", "updated_at", "updated_by", "host_key_fingerprints"];

    private readonly Dictionary<string, int> _parts = new(StringComparer.Ordinal);
    private readonly List<(string Label, int Index)> _labels = [];
    private string? _choice;

    private HostFields()
    {
    }

    /// <summary>A label name that more than one field maps to, or null.</summary>
    public string? Twice => _labels.GroupBy(l => l.Label, StringComparer.Ordinal).FirstOrDefault(g => g.Count() > 1)?.Key;

    /// <summary>Creates a mapper for the field names, or returns null if none of them is the host name.</summary>
    public static HostFields? Of(IReadOnlyList<string> names)
    {
        var words = names.Select(Word).ToList();
        var fields = new HostFields();
        foreach (var (part, known) in Meanings)
        {
            var index = known.Select(k => words.FindIndex(w => w == k)).FirstOrDefault(i => i >= 0 && !fields._parts.ContainsValue(i), -1);
            if (index >= 0) fields._parts[part] = index;
        }

        if (!fields._parts.ContainsKey("name")) return null;
        // Other tools use `certificate` for a TLS certificate. Map it only when `login_from` is also present, as in Cavra's own exports.
        if (!fields._parts.ContainsKey("login_from")) fields._parts.Remove(Certificate);
        for (var i = 0; i < words.Count; i++)
        {
            if (words[i].Length == 0 || fields._parts.ContainsValue(i) || Ignored.Contains(words[i], StringComparer.Ordinal)) continue;
            fields._labels.Add((words[i], i));
        }

        if (fields._parts.TryGetValue(Address, out var taken) && fields._labels.Find(l => IsAddress(l.Label)) is { Label: { } other })
            fields._choice = $"Using '{HostSelector.Shown(names[taken])}' as the host address; '{HostSelector.Shown(other)}' was imported as a "
                + "label.";
        return fields;
    }

    /// <summary>Converts a row to a host and adds it to the builder.</summary>
    public void Add(IReadOnlyList<RawNode> row, int line, HostFileBuilder found)
    {
        var name = Text(row, "name");
        if (name is null)
        {
            found.Problem(line, "The host has no name.");
            return;
        }

        if (_choice is not null) found.Warn(_choice);
        var (own, words) = HostTags.Read(Value(row, "labels"));
        var groups = found.Words(LabelTerm.GroupKey, words.Concat(HostTags.Words(Value(row, LabelTerm.GroupKey))));
        var labels = _labels.Select(l => new KeyValuePair<string, string?>(l.Label, (row[l.Index] as RawScalar)?.Text)).Concat(own);
        foreach (var (label, _) in _labels.Where(l => row[l.Index] is not RawScalar)) found.NoLabel(label);
        found.Add(new ListedHost(name, line)
        {
            Address = OneOf(Text(row, Address), name, found),
            Port = found.Port(Text(row, "port"), line),
            User = Text(row, "user"),
            JumpHost = Text(row, "jump_host"),
            KeyCredential = Text(row, "key_credential"),
            Certificate = bool.TryParse(Text(row, Certificate), out var isCertified) ? isCertified : null,
            LoginFrom = Text(row, "login_from"),
            BecomeMethod = found.BecomeMethod(Text(row, "become_method")),
            BecomeCredential = Text(row, "become_credential"),
            HostKeys = Keys(row, line, found),
            Environment = found.Environment(Text(row, "environment"), line),
            Labels = found.Labels(groups is null ? labels : labels.Prepend(new(LabelTerm.GroupKey, groups))),
        });
    }

    private static bool IsAddress(string word) =>
        Meanings[1].Words.Contains(word, StringComparer.Ordinal) && word.Contains("ip", StringComparison.Ordinal);

    // Virtual machine exports list all of a machine's addresses in one field.
    private static string? OneOf(string? addresses, string name, HostFileBuilder found)
    {
        if (addresses?.Split([' ', ',', ';', '\n'], StringSplitOptions.RemoveEmptyEntries) is not [var first, _, ..]) return addresses;
        found.Warn($"{HostSelector.Shown(name)} has multiple addresses; using {HostSelector.Shown(first)}.");
        return first;
    }

    // Converts a heading such as "Private IP address" or "IP (internal)" to snake case.
    private static string Word(string name)
    {
        var word = new StringBuilder(name.Length);
        foreach (var c in name.Trim())
        {
            if (c is not (' ' or '-' or '(' or ')' or '[' or ']' or ':' or '#')) word.Append(char.ToLowerInvariant(c));
            else if (word.Length > 0 && word[^1] != '_') word.Append('_');
        }

        return word.ToString().TrimEnd('_');
    }

    private RawNode? Value(IReadOnlyList<RawNode> row, string part) => _parts.TryGetValue(part, out var index) ? row[index] : null;

    private string? Text(IReadOnlyList<RawNode> row, string part) =>
        Value(row, part) is RawScalar { Text: var text } && !string.IsNullOrWhiteSpace(text) ? text.Trim() : null;

    private ImmutableArray<string> Keys(IReadOnlyList<RawNode> row, int line, HostFileBuilder found)
    {
        var texts = Value(row, "host_keys") switch
        {
            RawList list => list.Items.OfType<RawScalar>().Select(i => i.Text).ToList(),
            RawScalar { Text: var text } => [.. text.Split(['\n', ',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            _ => [],
        };
        var (keys, problems) = HostRules.Keys(texts);
        foreach (var problem in problems) found.Problem(line, "Host key " + problem + ".");
        return texts.Count == 0 ? default : keys;
    }
}
