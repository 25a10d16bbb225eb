using System.Text.Json.Nodes;
using Cavra.Actors.Hosts.Diffs;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>
/// Shows the difference between two versions of an object as YAML lines that start with <c>-</c> or <c>+</c>. The only context is the path
/// to each changed field, so a change to an unrelated field does not alter the text.
/// </summary>
internal sealed class KubernetesObjectDiff
{
    private static readonly string[] VolatileMetadata =
        ["uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp", "managedFields", "selfLink"];

    private readonly StringBuilder _text = new();

    /// <summary>
    /// Returns the difference, or an empty string if there is none. Status and server-managed metadata are ignored, and the values of a
    /// Secret are masked.
    /// </summary>
    /// <param name="before">The earlier version, or null if the object did not exist.</param>
    /// <param name="after">The later version, or null if the object no longer exists.</param>
    internal static string Format(JsonObject? before, JsonObject? after)
    {
        (before, after) = (RemoveVolatileFields(before), RemoveVolatileFields(after));
        if ((before ?? after)?["kind"]?.ToString() == "Secret")
            SecretMasker.MaskForDiff(before, after);
        var diff = new KubernetesObjectDiff();
        diff.CompareObjects(before ?? [], after ?? [], 0);
        return diff._text.ToString();
    }

    private static JsonObject? RemoveVolatileFields(JsonObject? original)
    {
        if (original?.DeepClone() is not JsonObject copy)
            return null;
        copy.Remove("status");
        if (copy["metadata"] is not JsonObject metadata)
            return copy;
        foreach (var name in VolatileMetadata)
            metadata.Remove(name);
        // This annotation repeats the whole object.
        (metadata["annotations"] as JsonObject)?.Remove(SecretMasker.LastAppliedAnnotation);
        if (metadata["annotations"] is JsonObject { Count: 0 })
            metadata.Remove("annotations");
        return copy;
    }

    /// <summary>Returns the names of a list's items, such as containers, or null unless each item has a unique name.</summary>
    private static List<string>? GetItemNames(JsonArray items)
    {
        var names = items.Select(item => (item as JsonObject)?["name"] as JsonValue).OfType<JsonValue>().Select(name => name.ToString()).ToList();
        return names.Distinct(StringComparer.Ordinal).Count() == items.Count ? names : null;
    }

    private static bool HaveSameObjectNames(JsonArray before, JsonArray after) => before.Count == after.Count && before.Zip(after)
        .All(pair => pair.First.FindText("metadata", "name") is { } name && name == pair.Second.FindText("metadata", "name"));

    private void CompareEmbeddedObjects(JsonArray before, JsonArray after, int depth)
    {
        foreach (var (oldItem, item) in before.Zip(after).Where(pair => !JsonNode.DeepEquals(pair.First, pair.Second)))
        {
            AppendLines(' ', depth, [$"- metadata: {{name: {YamlLineFormatter.FormatText(item.FindText("metadata", "name")!)}}}"]);
            CompareObjects(oldItem!.AsObject(), item!.AsObject(), depth + 1);
        }
    }

    private void CompareObjects(JsonObject before, JsonObject after, int depth)
    {
        foreach (var name in before.Concat(after).Select(pair => pair.Key).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            if (!JsonNode.DeepEquals(before[name], after[name]))
                CompareFields(name, before[name], after[name], depth);
        }
    }

    private void CompareFields(string name, JsonNode? before, JsonNode? after, int depth)
    {
        var label = YamlLineFormatter.FormatText(name) + ":";
        if (before is JsonObject oldMap && after is JsonObject newMap)
        {
            AppendLines(' ', depth, [label]);
            CompareObjects(oldMap, newMap, depth + 1);
        }
        else if (before is JsonArray oldItems && after is JsonArray newItems)
        {
            AppendLines(' ', depth, [label]);
            if (name == "volumeClaimTemplates" && HaveSameObjectNames(oldItems, newItems))
                CompareEmbeddedObjects(oldItems, newItems, depth + 1);
            else
                CompareLists(oldItems, newItems, depth + 1);
        }
        else if (YamlLineFormatter.SplitLines(before) is { } oldLines && YamlLineFormatter.SplitLines(after) is { } newLines)
        {
            AppendLines(' ', depth, [label + " |"]);
            CompareSequences(oldLines, newLines, depth + 1);
        }
        else
        {
            AppendLines('-', depth, before is null ? [] : YamlLineFormatter.FormatField(name, before));
            AppendLines('+', depth, after is null ? [] : YamlLineFormatter.FormatField(name, after));
        }
    }

    private void CompareLists(JsonArray before, JsonArray after, int depth)
    {
        if (GetItemNames(before) is not { } oldNames || GetItemNames(after) is not { } newNames
            || !oldNames.Intersect(newNames, StringComparer.Ordinal).SequenceEqual(
                newNames.Intersect(oldNames, StringComparer.Ordinal), StringComparer.Ordinal))
        {
            CompareSequences([.. before.Select(FormatItem)], [.. after.Select(FormatItem)], depth);
            return;
        }

        var oldItems = oldNames.Zip(before).ToDictionary(StringComparer.Ordinal);
        foreach (var name in oldNames.Except(newNames, StringComparer.Ordinal))
            AppendLines('-', depth, YamlLineFormatter.FormatItem(oldItems[name]));
        foreach (var (name, item) in newNames.Zip(after))
        {
            if (!oldItems.TryGetValue(name, out var oldItem))
            {
                AppendLines('+', depth, YamlLineFormatter.FormatItem(item));
            }
            else if (!JsonNode.DeepEquals(oldItem, item))
            {
                AppendLines(' ', depth, ["- name: " + YamlLineFormatter.FormatText(name)]);
                CompareObjects(oldItem!.AsObject(), item!.AsObject(), depth + 1);
            }
        }

        static string FormatItem(JsonNode? item) => string.Join('\n', YamlLineFormatter.FormatItem(item));
    }

    private void CompareSequences(string[] before, string[] after, int depth)
    {
        foreach (var (sign, entry) in SequenceDiff.FindDifferences(before, after))
            AppendLines(sign, depth, entry.Split('\n'));
    }

    private void AppendLines(char sign, int depth, IEnumerable<string> lines)
    {
        foreach (var line in lines)
            _text.Append(sign).Append(' ', 1 + (2 * depth)).Append(line).Append('\n');
    }
}
