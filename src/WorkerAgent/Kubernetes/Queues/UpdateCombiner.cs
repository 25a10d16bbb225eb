using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Queues;

/// <summary>
/// Estimates an object after two updates. The API server can dry-run the second one only on the live object, which lacks the first.
/// </summary>
internal static class UpdateCombiner
{
    /// <param name="pending">The object after the first update.</param>
    /// <param name="tried">The result of the second update on the live object.</param>
    internal static JsonObject Combine(KubernetesRequest request, JsonObject live, JsonObject pending, JsonObject tried)
    {
        // The client has built a whole object from the pending one.
        if (request.Info.Verb == "update")
            return tried;

        // Reverting from the live object to the tried one makes the same change in the pending one.
        var combined = new FieldReverter(overwritesConflicts: true).Revert(before: tried, after: live, current: pending);

        // A field that is set back to its live value is no difference between those two.
        return CopyFields(ReadPatch(request), tried, combined)!.AsObject();
    }

    /// <summary>Estimates a patch that the API server cannot try at all.</summary>
    internal static JsonObject ApplyUntried(JsonObject patch, JsonObject pending) => CopyFields(patch, patch, pending.DeepClone())!.AsObject();

    /// <summary>Returns a tree with the fields that a patch mentions. A JSON patch stands for the whole of any list that it enters.</summary>
    private static JsonObject ReadPatch(KubernetesRequest request)
    {
        var body = DryRunEnforcer.ParseJson(request.Body);
        if (body is not JsonArray operations)
            return body as JsonObject ?? [];

        var fields = new JsonObject();
        foreach (var operation in operations.Where(operation => operation.FindText("op") != "test"))
        {
            var names = (operation.FindText("path") ?? "").Split('/').Skip(1).TakeWhile(name => name != "-" && !name.All(char.IsAsciiDigit))
                .Select(name => name.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)).ToList();
            var parent = names.SkipLast(1)
                .Aggregate((JsonNode?)fields, (node, name) => node is JsonObject map ? map[name] ??= new JsonObject() : null);
            if (parent is JsonObject found && names is [.., var last])
                found[last] = true;
        }

        return fields;
    }

    /// <summary>Changes <paramref name="target"/> in place where possible, and returns its new value.</summary>
    private static JsonNode? CopyFields(JsonNode? mentioned, JsonNode? source, JsonNode? target)
    {
        if (mentioned is JsonObject fields && target is JsonObject map)
        {
            // Names with a dollar sign are the directives of a strategic merge patch.
            foreach (var (name, child) in fields.Where(field => !field.Key.StartsWith('$')))
            {
                var value = CopyFields(child, source.Find(name), map[name]);
                if (value is null)
                    map.Remove(name);
                else if (!ReferenceEquals(value, map[name]))
                    map[name] = value;
            }

            return map;
        }

        if (mentioned is not JsonArray { Count: > 0 } items || target is not JsonArray list || items.Any(item => item.FindText("name") is null))
            return source?.DeepClone();

        foreach (var item in items)
        {
            var (from, to) = (FindItem(source, item), FindItem(list, item));
            if (from is null || item.FindText("$patch") == "delete")
                list.Remove(to);
            else if (to is null)
                list.Add(from.DeepClone());
            else
                CopyFields(item, from, to);
        }

        return list;
    }

    private static JsonNode? FindItem(JsonNode? list, JsonNode? named) =>
        (list as JsonArray)?.FirstOrDefault(item => item.FindText("name") == named.FindText("name"));
}
