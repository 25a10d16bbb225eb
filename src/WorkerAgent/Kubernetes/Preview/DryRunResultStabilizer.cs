using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>
/// Replaces the values that differ between two identical dry runs with placeholders. Otherwise, the repeated preview before the step would
/// never match the approved one.
/// </summary>
internal static partial class DryRunResultStabilizer
{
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
            : isGenerated && text == name ? prefix + "<random>"
            : TokenVolumeRegex().IsMatch(text) ? "kube-api-access-<random>"
            : text);
        return after;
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
    [GeneratedRegex(@"^kube-api-access-[a-z0-9]{5}\z", RegexOptions.None, matchTimeoutMilliseconds: 2000)]
    private static partial Regex TokenVolumeRegex();
}
