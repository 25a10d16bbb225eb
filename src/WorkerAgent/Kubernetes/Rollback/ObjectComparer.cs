using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Compares versions of a Kubernetes object field by field, ignoring status and what the control plane maintains. A field is a path of
/// property names. A list is one field, as in a JSON merge patch.
/// </summary>
internal static class ObjectComparer
{
    private static readonly string[] ServerMetadata = ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "selfLink"];
    private static readonly string[] ServerAnnotations = ["deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"];

    private static readonly string[] ControlPlaneManagers =
        ["kube-controller-manager", "kube-scheduler", "kubelet", "clusterrole-aggregation-controller"];

    /// <summary>Returns whether two versions have the same content.</summary>
    internal static bool AreEquivalent(JsonObject first, JsonObject second) => FindChangedFields(first, second).Count == 0;

    /// <summary>Like <see cref="AreEquivalent"/>, but also compares system taints. Null is an object that does not exist.</summary>
    internal static bool AreIdentical(JsonObject? first, JsonObject? second) =>
        first is null || second is null ? first == second : CreatePatch(first, second).Count == 0;

    /// <summary>Returns whether somebody made a change that deleting or replacing the object would lose. Bookkeeping does not count.</summary>
    internal static bool WasChangedByOthers(JsonObject earlier, JsonObject current) =>
        FindChangedFields(earlier, current).Exists(field => !IsBookkeeping(field, earlier, current));

    /// <summary>Returns the JSON merge patch that turns one version into another.</summary>
    internal static JsonObject CreatePatch(JsonObject current, JsonObject target)
    {
        var (patch, wanted, fields) = (new JsonObject(), RemoveServerFields(target), new List<string[]>());
        AddChangedFields(RemoveServerFields(current), wanted, [], fields);
        foreach (var field in fields)
        {
            var parent = field[..^1].Aggregate((JsonNode)patch, (node, name) => node[name] ??= new JsonObject());
            parent[field[^1]] = FindValue(wanted, field)?.DeepClone();
        }

        return patch;
    }

    private static JsonObject RemoveServerFields(JsonObject source)
    {
        var copy = source.DeepClone().AsObject();
        copy.Remove("status");
        foreach (var name in ServerMetadata)
            (copy["metadata"] as JsonObject)?.Remove(name);
        foreach (var name in ServerAnnotations)
            (copy["metadata"]?["annotations"] as JsonObject)?.Remove(name);
        return copy;
    }

    private static List<string[]> FindChangedFields(JsonObject first, JsonObject second)
    {
        var fields = new List<string[]>();
        AddChangedFields(Normalize(first), Normalize(second), [], fields);
        return fields;
    }

    private static void AddChangedFields(JsonNode? first, JsonNode? second, string[] path, List<string[]> fields)
    {
        // The API server omits these maps when they are empty, so compare their entries even if one side has no map.
        if (path is [.., "labels" or "annotations"] or ["data" or "binaryData"])
            (first, second) = (first ?? new JsonObject(), second ?? new JsonObject());
        if (first is JsonObject left && second is JsonObject right)
        {
            foreach (var name in left.Select(property => property.Key).Union(right.Select(property => property.Key), StringComparer.Ordinal))
                AddChangedFields(left[name], right[name], [.. path, name], fields);
        }
        else if (!JsonNode.DeepEquals(first, second))
        {
            fields.Add(path);
        }
    }

    /// <summary>Returns a copy without anything that the control plane maintains.</summary>
    internal static JsonObject Normalize(JsonObject source)
    {
        var copy = RemoveServerFields(source);
        // The node controller adds and removes these taints, for example after a cordon.
        if (IsNode(copy) && copy["spec"] is JsonObject spec)
            spec["taints"] = new JsonArray([.. GetTaints(source).Where(taint => !IsSystemTaint(taint)).Select(taint => taint?.DeepClone())]);
        return copy;
    }

    private static bool IsNode(JsonObject item) => item["kind"]?.ToString() == "Node" && item["apiVersion"]?.ToString() == "v1";

    private static JsonArray GetTaints(JsonObject node) => node["spec"]?["taints"] as JsonArray ?? [];

    private static bool IsSystemTaint(JsonNode? taint) => taint?["key"]?.ToString().StartsWith("node.kubernetes.io/", StringComparison.Ordinal) == true;

    private static bool IsBookkeeping(string[] field, JsonObject earlier, JsonObject current) =>
        field is ["metadata", "finalizers" or "ownerReferences"] or ["metadata", "annotations", SecretMasker.LastAppliedAnnotation]
        || (field is ["metadata", "annotations", _] && FindValue(earlier, field) is null)
        || (field is ["spec", "nodeName"] && current["kind"]?.ToString() == "Pod")
        || (current["metadata"]?["managedFields"] as JsonArray ?? []).Any(entry =>
            ControlPlaneManagers.Contains(entry?["manager"]?.ToString())
            && FindValue(entry!["fieldsV1"], field.Select(name => "f:" + name)) is not null);

    private static JsonNode? FindValue(JsonNode? root, IEnumerable<string> path) =>
        path.Aggregate(root, (parent, name) => (parent as JsonObject)?[name]);
}
