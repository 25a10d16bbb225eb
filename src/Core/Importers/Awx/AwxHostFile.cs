using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Writes an AWX inventory as a file for <c>cavra host import</c>, using Ansible's group tree in JSON.</summary>
internal sealed class AwxHostFile
{
    private const int MostNamed = 12;
    private static readonly JsonWriterOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Indented = true,
        NewLine = "\n",
    };

    private readonly AwxInventory _inventory;
    private readonly AwxExport _export;
    private readonly SortedSet<string> _secrets = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _left = new(StringComparer.Ordinal);

    private AwxHostFile(AwxInventory inventory, AwxExport export) => (_inventory, _export) = (inventory, export);

    /// <summary>Returns the host file for an inventory, or null if it would contain no hosts.</summary>
    internal static ImportedFile? Write(AwxInventory inventory, AwxExport export)
    {
        if (inventory.IsFound) return null;
        foreach (var host in inventory.Hosts.Where(h => !h.IsLocal && (h.IsOff || !h.HasName)))
        {
            var why = host.IsOff ? "disabled in AWX" : "invalid host name";
            export.Miss(host.Line, $"the host {host.Name} of {inventory.Key.Name} ({why})", "if runs need this host, add it with 'cavra host add'");
        }

        var hosts = inventory.Hosts.Where(h => h is { IsLocal: false, IsOff: false, HasName: true }).ToList();
        hosts.RemoveAll(h => export.Inventories.OwnerOf(h.Name) != inventory);
        return hosts.Count == 0 ? null
            : new ImportedFile($"hosts-{inventory.Group["inventory_".Length..]}.json", new AwxHostFile(inventory, export).Write(hosts));
    }

    private string Write(List<AwxHost> hosts)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, Readable))
        {
            json.WriteStartObject();
            json.WriteStartObject("all");
            Variables(json, "vars", AwxVariables.Read(_inventory.Variables), "the inventory");
            json.WriteStartObject("hosts");
            foreach (var host in hosts) Variables(json, host.Name, host.Variables, host.Name);
            json.WriteEndObject();
            json.WriteStartObject("children");
            // A host that belongs to several inventories is written only once, so add it to each inventory's group here.
            foreach (var other in _export.Inventories.All.Where(i => !i.IsFound))
                Group(json, other.Group, hosts.Where(h => other.ByName.ContainsKey(h.Name)));
            foreach (var group in _inventory.Groups)
            {
                json.WriteStartObject(group.Name);
                Variables(json, "vars", AwxVariables.Read(group.Variables), $"the group {group.Name}");
                Members(json, "hosts", hosts.Where(h => h.Groups.Contains(group.Name)).Select(h => h.Name));
                Members(json, "children", group.Children.OfType<string>());
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndObject();
        }

        Report();
        return Encoding.UTF8.GetString(bytes.ToArray()) + "\n";
    }

    private static void Group(Utf8JsonWriter json, string name, IEnumerable<AwxHost> hosts)
    {
        if (!hosts.Any()) return;
        json.WriteStartObject(name);
        Members(json, "hosts", hosts.Select(h => h.Name));
        json.WriteEndObject();
    }

    private static void Members(Utf8JsonWriter json, string field, IEnumerable<string> names)
    {
        json.WriteStartObject(field);
        foreach (var name in names.Distinct(StringComparer.Ordinal))
        {
            json.WriteStartObject(name);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>
    /// Writes the variables that are plain strings. Cavra stores host variables as strings and Ansible would treat the string "false" as
    /// true, so other types are skipped, except for <c>ansible_</c> connection variables.
    /// </summary>
    private void Variables(Utf8JsonWriter json, string field, IReadOnlyList<RawField>? variables, string owner)
    {
        if (variables is null) _left.Add($"all variables of {owner}");
        json.WriteStartObject(field);
        foreach (var variable in variables ?? [])
        {
            if (AwxSecrets.IsLikely(variable.Name, variable.Value)) _secrets.Add(variable.Name);
            else if (variable.Value is RawScalar text && (variable.Name.StartsWith("ansible_", StringComparison.Ordinal)
                || (AwxVariables.IsText(text) && !AwxVariables.HasTemplate(text)))) json.WriteString(variable.Name, text.Text);
            else _left.Add(variable.Name);
        }

        json.WriteEndObject();
    }

    private void Report()
    {
        var name = _inventory.Key.Name;
        if (_secrets.Count > 0)
            _export.Miss(_inventory.Line, $"secrets in the variables of {name}: {Names(_secrets)}",
                "use 'cavra credential put' to save them, then assign SSH keys and sudo passwords to hosts and other secrets to steps");
        if (_left.Count > 0)
            _export.Miss(_inventory.Line, $"variables of {name} that are not plain text: {Names(_left)}",
                $"add them to the playbook directory, for example in group_vars/{_inventory.Group}.yml");
    }

    private static string Names(SortedSet<string> names) =>
        string.Join(", ", names.Take(MostNamed)) + (names.Count > MostNamed ? $" and {names.Count - MostNamed} more" : "");
}
