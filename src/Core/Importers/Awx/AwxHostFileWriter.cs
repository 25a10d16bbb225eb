using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Writes an AWX inventory as a file for <c>cavra host import</c>, using Ansible's group tree in JSON.</summary>
internal sealed class AwxHostFileWriter
{
    private const int MaxListedNames = 12;
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Indented = true,
        NewLine = "\n",
    };

    private readonly AwxInventory _inventory;
    private readonly AwxExportImporter _export;
    private readonly SortedSet<string> _secretNames = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _skippedNames = new(StringComparer.Ordinal);

    private AwxHostFileWriter(AwxInventory inventory, AwxExportImporter export) => (_inventory, _export) = (inventory, export);

    /// <summary>Returns the host file for an inventory, or null if it would contain no hosts.</summary>
    internal static ImportedFile? CreateHostFile(AwxInventory inventory, AwxExportImporter export)
    {
        if (inventory.IsComputed) return null;
        foreach (var host in inventory.Hosts.Where(h => !h.IsLocal && (h.IsDisabled || !h.HasValidName)))
        {
            var reason = host.IsDisabled ? "disabled in AWX" : "invalid host name";
            export.ReportMissing(
                host.Line, $"the host {host.Name} of {inventory.Key.Name} ({reason})", "if runs need this host, add it with 'cavra host add'");
        }

        var hosts = inventory.Hosts.Where(h => h is { IsLocal: false, IsDisabled: false, HasValidName: true }).ToList();
        hosts.RemoveAll(h => export.Inventories.GetOwningInventory(h.Name) != inventory);
        return hosts.Count == 0 ? null
            : new ImportedFile(
                $"hosts-{inventory.GroupName["inventory_".Length..]}.json", new AwxHostFileWriter(inventory, export).SerializeHosts(hosts));
    }

    private string SerializeHosts(List<AwxHost> hosts)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, WriterOptions))
        {
            json.WriteStartObject();
            json.WriteStartObject("all");
            WriteVariables(json, "vars", AwxVariableParser.ParseVariables(_inventory.Variables), "the inventory");
            json.WriteStartObject("hosts");
            foreach (var host in hosts) WriteVariables(json, host.Name, host.Variables, host.Name);
            json.WriteEndObject();
            json.WriteStartObject("children");
            // A host that belongs to several inventories is written only once, so add it to each inventory's group here.
            foreach (var other in _export.Inventories.All.Where(i => !i.IsComputed))
                WriteGroup(json, other.GroupName, hosts.Where(h => other.HostsByName.ContainsKey(h.Name)));
            foreach (var group in _inventory.Groups)
            {
                json.WriteStartObject(group.Name);
                WriteVariables(json, "vars", AwxVariableParser.ParseVariables(group.Variables), $"the group {group.Name}");
                WriteMembers(json, "hosts", hosts.Where(h => h.Groups.Contains(group.Name)).Select(h => h.Name));
                WriteMembers(json, "children", group.Children.OfType<string>());
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndObject();
        }

        ReportSkippedVariables();
        return Encoding.UTF8.GetString(bytes.ToArray()) + "\n";
    }

    private static void WriteGroup(Utf8JsonWriter json, string name, IEnumerable<AwxHost> hosts)
    {
        if (!hosts.Any()) return;
        json.WriteStartObject(name);
        WriteMembers(json, "hosts", hosts.Select(h => h.Name));
        json.WriteEndObject();
    }

    private static void WriteMembers(Utf8JsonWriter json, string field, IEnumerable<string> names)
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
    private void WriteVariables(Utf8JsonWriter json, string field, IReadOnlyList<RawField>? variables, string owner)
    {
        if (variables is null) _skippedNames.Add($"all variables of {owner}");
        json.WriteStartObject(field);
        foreach (var variable in variables ?? [])
        {
            if (AwxSecretDetector.IsLikelySecret(variable.Name, variable.Value)) _secretNames.Add(variable.Name);
            else if (variable.Value is RawScalar text && (variable.Name.StartsWith("ansible_", StringComparison.Ordinal)
                || (AwxVariableParser.IsString(text) && !AwxVariableParser.HasTemplate(text)))) json.WriteString(variable.Name, text.Text);
            else _skippedNames.Add(variable.Name);
        }

        json.WriteEndObject();
    }

    private void ReportSkippedVariables()
    {
        var name = _inventory.Key.Name;
        if (_secretNames.Count > 0)
            _export.ReportMissing(_inventory.Line, $"secrets in the variables of {name}: {FormatNameList(_secretNames)}",
                "use 'cavra credential put' to save them; then assign SSH keys and sudo passwords to hosts, and assign other secrets to steps");
        if (_skippedNames.Count > 0)
            _export.ReportMissing(_inventory.Line, $"variables of {name} that are not plain text: {FormatNameList(_skippedNames)}",
                $"add them to the playbook directory, for example in group_vars/{_inventory.GroupName}.yml");
    }

    private static string FormatNameList(SortedSet<string> names) =>
        string.Join(", ", names.Take(MaxListedNames)) + (names.Count > MaxListedNames ? $" and {names.Count - MaxListedNames} more" : "");
}
