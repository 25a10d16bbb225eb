using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>
/// Turns the edit of an object into a JSON patch that tests each old value first. It fails if somebody has changed the same field, but not
/// after a status update.
/// </summary>
public static class ObjectPatchBuilder
{
    /// <exception cref="FormatException">The text is not one YAML mapping.</exception>
    public static JsonObject ParseYaml(string text) =>
        KubeYamlReader.Read(text) is RawMap root ? ToJson(root)!.AsObject() : throw new FormatException("the text must be one object");

    /// <summary>Returns the patch, or null if nothing was changed.</summary>
    /// <exception cref="FormatException">A text is invalid, or a changed field contains a mask.</exception>
    public static string? FromEdit(string original, string edited)
    {
        const string Mask = "masked-by-cavra";
        var patch = Build(Parse(original), Parse(edited));
        var text = patch.Count == 0 ? null : patch.ToJsonString();
        return text?.Contains(Mask, StringComparison.Ordinal) == true
            ? throw new FormatException("a changed field contains a masked secret. Set the whole field with kubectl patch --patch-file")
            : text;

        // In YAML, a mask that is a whole value would be an alias.
        static JsonObject Parse(string text) => ParseYaml(text.Replace("***", Mask, StringComparison.Ordinal));
    }

    public static JsonArray Build(JsonObject before, JsonObject after)
    {
        var operations = new JsonArray();
        AddFields(operations, "", before, after);
        return operations;
    }

    private static void AddFields(JsonArray operations, string path, JsonObject before, JsonObject after)
    {
        foreach (var name in before.Select(field => field.Key).Union(after.Select(field => field.Key), StringComparer.Ordinal))
        {
            var escaped = name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
            if (path.Length > 0 || name != "status")
                AddValue(operations, $"{path}/{escaped}", before[name], after[name]);
        }
    }

    private static void AddValue(JsonArray operations, string path, JsonNode? before, JsonNode? after)
    {
        if (JsonNode.DeepEquals(before, after))
            return;
        if (before is JsonObject oldFields && after is JsonObject newFields)
        {
            AddFields(operations, path, oldFields, newFields);
        }
        else if (before is JsonArray oldItems && after is JsonArray newItems
            && ListNames(oldItems) is { } names && names.SequenceEqual(ListNames(newItems) ?? []))
        {
            foreach (var index in Enumerable.Range(0, names.Count).Where(index => !JsonNode.DeepEquals(oldItems[index], newItems[index])))
            {
                var item = FormattableString.Invariant($"{path}/{index}");
                Add(operations, "test", item + "/name", names[index]);
                AddValue(operations, item, oldItems[index], newItems[index]);
            }
        }
        else
        {
            // A test for null passes if the field is absent.
            Add(operations, "test", path, before);
            Add(operations, after is null ? "remove" : "add", path, after);
        }
    }

    /// <summary>Returns null unless each item has a name, as containers do.</summary>
    private static List<string>? ListNames(JsonArray items)
    {
        var names = items.Select(item => (item as JsonObject)?["name"]).Where(name => name?.GetValueKind() == JsonValueKind.String).ToList();
        return names.Count == items.Count && names.Count > 0 ? names.ConvertAll(name => name!.ToString()) : null;
    }

    private static void Add(JsonArray operations, string name, string path, JsonNode? value)
    {
        var operation = new JsonObject { ["op"] = name, ["path"] = path };
        if (name != "remove")
            operation["value"] = value?.DeepClone();
        operations.Add((JsonNode)operation);
    }

    private static JsonNode? ToJson(RawNode node) => node switch
    {
        RawMap map => new JsonObject(map.Fields.Select(field => KeyValuePair.Create(field.Name, ToJson(field.Value)))),
        RawList list => new JsonArray([.. list.Items.Select(ToJson)]),
        RawScalar { IsPlain: true, Tag: "", HasNonSpecificTag: false } plain => ReadPlain(plain.Text),
        _ => JsonValue.Create(((RawScalar)node).Text),
    };

    /// <summary>kubectl reads YAML 1.1, which has more Booleans, and octal numbers such as a file's mode.</summary>
    private static JsonNode? ReadPlain(string text) => text switch
    {
        "" or "~" or "null" or "Null" or "NULL" => null,
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" or "y" or "Y" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF" or "n" or "N" => false,
        ['0', _, ..] when text.Length < 12 && !text.AsSpan().ContainsAnyExceptInRange('0', '7') => Convert.ToInt64(text, 8),
        _ => NumberRegex.IsMatch(text) ? JsonNode.Parse(text) : JsonValue.Create(text),
    };

    private static BoundedRegex NumberRegex => field ??= new(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]{1,2})?\z", RegexOptions.ExplicitCapture);
}
