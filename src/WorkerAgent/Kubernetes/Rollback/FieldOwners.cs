using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Works out an object's <c>managedFields</c> after a rollback. The API server assigns each restored field to the worker, and the next
/// server-side apply, such as a Helm upgrade, would conflict with it.
/// </summary>
internal static class FieldOwners
{
    /// <summary>The manager name that the API server derives from the worker's User-Agent.</summary>
    private const string WorkerManager = "cavra";
    private const char Separator = '\0';

    internal static bool HasWorkerEntry(JsonObject item) => ReadEntries(item).Values.Any(IsWorker);

    /// <summary>Returns the entries from before the step, adjusted for the fields that other managers have taken since.</summary>
    /// <param name="after">The object after the step, or null if the step deleted it.</param>
    /// <param name="restored">The object after the rollback's write.</param>
    internal static JsonArray Restore(JsonObject before, JsonObject? after, JsonObject restored)
    {
        var (earlier, later, now) = (ReadEntries(before), ReadEntries(after), ReadEntries(restored));
        var written = now.Values.Where(IsWorker).SelectMany(ReadFields).ToList();
        var entries = new JsonArray();
        foreach (var key in earlier.Keys.Union(now.Keys, StringComparer.Ordinal))
        {
            var current = now.GetValueOrDefault(key) is { } found && !IsWorker(found) ? found : null;
            var (afterStep, held) = (ReadFields(later.GetValueOrDefault(key)), ReadFields(current));
            var fields = ReadFields(earlier.GetValueOrDefault(key));
            fields.ExceptWith(afterStep.Except(held, StringComparer.Ordinal).Except(written, StringComparer.Ordinal));
            fields.UnionWith(held.Except(afterStep, StringComparer.Ordinal));
            if (fields.Count == 0)
                continue;
            var entry = (current ?? earlier[key]).DeepClone();
            entry["fieldsV1"] = WriteFields(fields);
            entries.Add(entry);
        }

        // An empty list would leave the entries unchanged.
        return entries.Count > 0 ? entries : new JsonArray(new JsonObject());
    }

    private static bool IsWorker(JsonObject entry) => entry["manager"]?.ToString() == WorkerManager;

    private static Dictionary<string, JsonObject> ReadEntries(JsonObject? item) => (item?["metadata"]?["managedFields"] as JsonArray ?? [])
        .OfType<JsonObject>().DistinctBy(GetKey, StringComparer.Ordinal).ToDictionary(GetKey, StringComparer.Ordinal);

    // A manager has one Apply entry, but one Update entry for each API version.
    private static string GetKey(JsonObject entry) => string.Join(
        Separator, entry["manager"], entry["subresource"], entry["operation"]?.ToString() == "Apply" ? "Apply" : entry["apiVersion"]?.ToString());

    /// <summary>Flattens <c>fieldsV1</c>. A node is a member of the set if it is empty or has the child <c>.</c>.</summary>
    private static HashSet<string> ReadFields(JsonObject? entry)
    {
        var paths = new HashSet<string>(StringComparer.Ordinal);
        Add(entry?["fieldsV1"] as JsonObject ?? [], "");
        return paths;

        void Add(JsonObject node, string prefix)
        {
            foreach (var (name, child) in node)
            {
                if (child is JsonObject { Count: > 0 } children)
                    Add(children, prefix + Separator + name);
                else
                    paths.Add(name == "." ? prefix : prefix + Separator + name);
            }
        }
    }

    private static JsonObject WriteFields(HashSet<string> paths)
    {
        var root = new JsonObject();
        foreach (var path in paths.Order(StringComparer.Ordinal))
            path.Split(Separator).Skip(1).Aggregate((JsonNode)root, (parent, name) => parent[name] ??= new JsonObject())["."] = new JsonObject();
        return root;
    }
}
