using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>
/// Replaces the values that differ between two identical dry runs with placeholders. Otherwise, the repeated preview before the step would
/// never match the approved one.
/// </summary>
internal static partial class DryRunResultStabilizer
{
    /// <summary>Stands for the part of a name that the API server generates.</summary>
    internal const string RandomSuffix = "<random>";

    private const string AssignedValue = "<assigned by the cluster>";
    private const string RestartAnnotation = "kubectl.kubernetes.io/restartedAt";
    private const int RandomSuffixLength = 5;
    private static readonly string[] TemplateAnnotationsPath = ["spec", "template", "metadata", "annotations"];

    /// <summary>Returns a copy of a dry run's result with placeholders.</summary>
    /// <param name="before">The live object, or null if the dry run creates it.</param>
    internal static JsonObject Stabilize(JsonObject? before, JsonObject after)
    {
        after = after.DeepClone().AsObject();
        if (FindTemplateAnnotations(after) is { } annotations && annotations[RestartAnnotation] is { } time
            && !JsonNode.DeepEquals(time, FindTemplateAnnotations(before)?[RestartAnnotation]))
            annotations[RestartAnnotation] = "<time of the restart>";
        // The API server omits a count of zero.
        if (after["kind"]?.ToString() == "Scale" && after["spec"] is JsonObject scale)
            scale["replicas"] ??= 0;
        if (before is not null || after["metadata"] is not JsonObject metadata)
            return after;

        // A Job repeats its UID and name in labels and in its selector.
        var (uid, name, prefix) = (metadata["uid"]?.ToString(), metadata["name"]?.ToString(), metadata["generateName"]?.ToString());
        var isGenerated = prefix is { Length: > 0 } && name?.Length > RandomSuffixLength
            && prefix.StartsWith(name[..^RandomSuffixLength], StringComparison.Ordinal);
        ReplaceStrings(after, text => text == uid ? "<uid>"
            : isGenerated && text == name ? prefix + RandomSuffix
            : TokenVolumeRegex().IsMatch(text) ? "kube-api-access-<random>"
            : text);
        return after;
    }

    /// <summary>
    /// Returns the object without the addresses and node ports that a dry run makes up for a Service. They are the ones that appear neither
    /// in the request nor in the live object.
    /// </summary>
    internal static JsonObject HideAssignedValues(KubernetesRequest request, JsonObject? before, JsonObject after)
    {
        if (request.Info is not { Group: "", Resource: "services" })
            return after;
        after = after.DeepClone().AsObject();
        var (sent, live) = (Encoding.Latin1.GetString(request.Body.Span), before?["spec"]?.ToJsonString() ?? "");
        JsonNode?[] values =
        [
            after.Find("spec", "clusterIP"), after.Find("spec", "healthCheckNodePort"), .. after.Find("spec", "clusterIPs") as JsonArray ?? [],
            .. (after.Find("spec", "ports") as JsonArray ?? []).Select(port => port.Find("nodePort")),
        ];
        foreach (var value in values.OfType<JsonValue>())
        {
            var isVarint = request.ContentType == DryRunEnforcer.ProtobufType && value.GetValueKind() == JsonValueKind.Number;
            var text = value.ToString();
            if (!live.Contains(text, StringComparison.Ordinal) && !sent.Contains(isVarint ? FormatVarint(value) : text, StringComparison.Ordinal))
                ReplaceChild(value.Parent!, value, AssignedValue);
        }

        return after;
    }

    private static string FormatVarint(JsonValue number)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write7BitEncodedInt(number.TryGetValue<int>(out var value) ? value : 0);
        return Encoding.Latin1.GetString(bytes.ToArray());
    }

    private static JsonObject? FindTemplateAnnotations(JsonNode? node) =>
        TemplateAnnotationsPath.Aggregate(node, (parent, name) => (parent as JsonObject)?[name]) as JsonObject;

    private static void ReplaceStrings(JsonNode node, Func<string, string> replace)
    {
        var children = node switch { JsonObject map => map.Select(pair => pair.Value), JsonArray items => items, _ => [] };
        foreach (var child in children.OfType<JsonNode>().ToList())
        {
            if (child is not JsonValue value)
                ReplaceStrings(child, replace);
            else if (value.TryGetValue<string>(out var text) && replace(text) is var replacement && replacement != text)
                ReplaceChild(node, child, replacement);
        }
    }

    private static void ReplaceChild(JsonNode parent, JsonNode child, string replacement)
    {
        if (parent is JsonObject)
            parent[child.GetPropertyName()] = replacement;
        else
            parent[child.GetElementIndex()] = replacement;
    }

    // The name of the volume that admission adds to a pod for its service account token.
    [GeneratedRegex(@"^kube-api-access-[a-z0-9]{5}\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex TokenVolumeRegex();
}
