using System.Text.Json.Nodes;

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

    /// <summary>Returns whether every field that the step changed has its earlier value again.</summary>
    internal static bool IsReverted(JsonObject before, JsonObject after, JsonObject current)
    {
        var stepFields = FindChangedFields(before, after);
        return !FindChangedFields(before, current).Exists(field => stepFields.Exists(own => Overlaps(own, field)));
    }

    /// <summary>
    /// Returns whether somebody else changed the object after the step. A field that the control plane set counts only if the step changed
    /// it too, so an autoscaler blocks the rollback of a replica count but not the rollback of an image.
    /// </summary>
    /// <param name="before">The object before the step, or null if the step created it.</param>
    internal static bool WasChangedByOthers(JsonObject? before, JsonObject after, JsonObject current)
    {
        var stepFields = before is null ? [] : FindChangedFields(before, after);
        return FindChangedFields(after, current).Exists(field => stepFields.Exists(own => Overlaps(own, field)) || !IsBookkeeping(field, current));
    }

    /// <summary>Returns a JSON merge patch that reverts the fields that the step changed. It applies only to this version of the object.</summary>
    internal static JsonObject CreateRevertPatch(JsonObject before, JsonObject after, JsonObject current)
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["resourceVersion"] = current["metadata"]?["resourceVersion"]?.DeepClone() } };
        var earlier = Normalize(before);
        foreach (var field in FindChangedFields(before, after))
        {
            var value = FindValue(earlier, field)?.DeepClone();
            if (field is ["spec", "taints"] && IsNode(current))
                value = new JsonArray([.. (value as JsonArray ?? []).Concat(GetTaints(current).Where(IsSystemTaint)).Select(t => t?.DeepClone())]);
            field[..^1].Aggregate((JsonNode)patch, (parent, name) => parent[name] ??= new JsonObject())[field[^1]] = value;
        }

        return patch;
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

    private static JsonObject Normalize(JsonObject source)
    {
        var copy = source.DeepClone().AsObject();
        copy.Remove("status");
        foreach (var name in ServerMetadata)
            (copy["metadata"] as JsonObject)?.Remove(name);
        foreach (var name in ServerAnnotations)
            (copy["metadata"]?["annotations"] as JsonObject)?.Remove(name);
        // The node controller adds and removes these taints, for example after a cordon.
        if (IsNode(copy) && copy["spec"] is JsonObject spec)
            spec["taints"] = new JsonArray([.. GetTaints(source).Where(taint => !IsSystemTaint(taint)).Select(taint => taint?.DeepClone())]);
        return copy;
    }

    private static bool IsNode(JsonObject item) => item["kind"]?.ToString() == "Node" && item["apiVersion"]?.ToString() == "v1";

    private static JsonArray GetTaints(JsonObject node) => node["spec"]?["taints"] as JsonArray ?? [];

    private static bool IsSystemTaint(JsonNode? taint) => taint?["key"]?.ToString().StartsWith("node.kubernetes.io/", StringComparison.Ordinal) == true;

    private static bool IsBookkeeping(string[] field, JsonObject current) =>
        field is ["metadata", "finalizers"] || (field is ["spec", "nodeName"] && current["kind"]?.ToString() == "Pod")
        || (current["metadata"]?["managedFields"] as JsonArray ?? []).Any(entry =>
            ControlPlaneManagers.Contains(entry?["manager"]?.ToString())
            && FindValue(entry!["fieldsV1"], field.Select(name => "f:" + name)) is not null);

    private static JsonNode? FindValue(JsonNode? root, IEnumerable<string> path) =>
        path.Aggregate(root, (parent, name) => (parent as JsonObject)?[name]);

    private static bool Overlaps(string[] first, string[] second) => first.Zip(second).All(pair => pair.First == pair.Second);
}
