using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Reverts the fields that a step changed with a three-way merge, and keeps every other field as it is now. A field conflicts if it has
/// neither the value that the step set nor its earlier value.
/// </summary>
/// <param name="overwritesConflicts">Whether a conflicting field gets its earlier value. Otherwise, it keeps the current one.</param>
internal sealed class FieldReverter(bool overwritesConflicts)
{
    // The fields that identify the items of a list, as in Kubernetes' own merge keys. A list without one is a single value.
    private static readonly string[][] ItemKeys =
        [["mountPath"], ["name"], ["port", "protocol"], ["containerPort", "protocol"], ["key", "effect"], ["ip"], ["host"]];

    internal JsonObject Revert(JsonObject before, JsonObject after, JsonObject current) =>
        Merge("", ObjectComparer.Normalize(before), ObjectComparer.Normalize(after), current)!.AsObject();

    // The API server omits these maps when they are empty, and their entries are independent of each other.
    private static bool IsOpenMap(string name) => name
        is "metadata" or "labels" or "annotations" or "data" or "binaryData" or "nodeSelector" or "limits" or "requests";

    // These fields only record how the object is managed. A newer value is never wrong.
    private static bool IsRecordKeeping(string name) => name is SecretMasker.LastAppliedAnnotation or "ownerReferences";

    /// <summary>Returns a list's items by key, or null unless each item has a unique key.</summary>
    private static OrderedDictionary<string, JsonNode?>? IndexItems(JsonNode? list, string[] key)
    {
        var items = new OrderedDictionary<string, JsonNode?>(StringComparer.Ordinal);
        return list is null || (list is JsonArray array && array.All(item => GetKey(item) is { } id && items.TryAdd(id, item))) ? items : null;

        string? GetKey(JsonNode? item) => key.Length == 0 ? item?.ToJsonString()
            : item is JsonObject fields && fields[key[0]] is not null ? string.Join('/', key.Select(name => fields[name]?.ToJsonString())) : null;
    }

    private JsonNode? Merge(string name, JsonNode? before, JsonNode? after, JsonNode? current)
    {
        if (JsonNode.DeepEquals(before, after) || JsonNode.DeepEquals(before, current))
            return current?.DeepClone();
        if (JsonNode.DeepEquals(after, current))
            return before?.DeepClone();
        JsonNode?[] versions = [before, after, current];
        if (versions.All(version => version is JsonObject || (version is null && IsOpenMap(name))))
            return MergeMaps(before, after, current) is var map && map.Count == 0 && before is null ? null : map;
        foreach (var key in name == "finalizers" ? [[]] : ItemKeys)
        {
            if ((IndexItems(before, key), IndexItems(after, key), IndexItems(current, key)) is ({ } earlier, { } later, { } now)
                && earlier.Keys.Where(later.ContainsKey).SequenceEqual(later.Keys.Where(earlier.ContainsKey), StringComparer.Ordinal))
                return MergeLists(name, earlier, later, now) is { Count: > 0 } list ? list : null;
        }

        return (overwritesConflicts && !IsRecordKeeping(name) ? before : current)?.DeepClone();
    }

    private JsonObject MergeMaps(JsonNode? before, JsonNode? after, JsonNode? current)
    {
        var merged = new JsonObject();
        var names = (current as JsonObject ?? []).Concat(before as JsonObject ?? []).Select(pair => pair.Key);
        foreach (var name in names.Distinct(StringComparer.Ordinal))
        {
            if (Merge(name, before?[name], after?[name], current?[name]) is { } value)
                merged[name] = value;
        }

        return merged;
    }

    private JsonArray MergeLists(
        string name, OrderedDictionary<string, JsonNode?> before, OrderedDictionary<string, JsonNode?> after,
        OrderedDictionary<string, JsonNode?> current)
    {
        // An item that comes back follows the item that it followed before. The order of environment variables matters.
        var (keys, position) = (current.Keys.ToList(), 0);
        foreach (var key in before.Keys)
        {
            if (keys.IndexOf(key) is >= 0 and var found)
                position = found + 1;
            else
                keys.Insert(position++, key);
        }

        return [.. keys.Select(key => Merge(name, before.GetValueOrDefault(key), after.GetValueOrDefault(key), current.GetValueOrDefault(key)))
            .Where(item => item is not null)];
    }
}
