using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Keeps the values of Secrets out of previews.</summary>
internal static class SecretMasker
{
    internal const string LastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
    private const string Mask = "***";

    // Clients decode the values, so the mask must be valid base64. This is `***`.
    private const string EncodedMask = "Kioq";

    // Tools copy a Secret's values into annotations, so only the annotations that clients act on stay readable.
    private static readonly string[] PublicAnnotationPrefixes = ["meta.helm.sh/", "helm.sh/", "kubernetes.io/service-account."];

    internal static bool IsHelmRelease(JsonNode? secret) => secret?["type"]?.ToString() == KubernetesAccessRules.HelmReleaseType;

    /// <summary>Masks the values in a response to a request for Secrets.</summary>
    /// <param name="keepHelmReleases">Whether Helm's release Secrets stay readable.</param>
    internal static KubernetesResponse MaskResponse(KubernetesResponse response, bool keepHelmReleases)
    {
        if (response.ParseObject() is not { } body)
            return KubernetesResponse.FromError(503, $"the API server's response (HTTP {response.StatusCode}) is not JSON, so Cavra cannot mask it");
        // The message about an invalid patch quotes the whole patched object.
        if (response.StatusCode is >= 400 and not (401 or 403 or 404 or 409 or 429))
            return KubernetesResponse.FromError(response.StatusCode, DescribeWithoutValues(body));
        foreach (var secret in (body["items"] as JsonArray ?? (IEnumerable<JsonNode?>)[body]).OfType<JsonObject>())
        {
            if (!(keepHelmReleases && IsHelmRelease(secret)))
                MaskForClient(secret);
        }

        return response with { Body = Encoding.UTF8.GetBytes(body.ToJsonString()) };
    }

    /// <summary>Replaces the values in two versions of a Secret with masks that show only whether each value differs.</summary>
    internal static void MaskForDiff(JsonObject? before, JsonObject? after)
    {
        MaskPair(before?["data"], after?["data"], _ => true);
        MaskPair(before?["stringData"], after?["stringData"], _ => true);
        MaskPair(before?["metadata"]?["annotations"], after?["metadata"]?["annotations"], IsPrivateAnnotation);
    }

    /// <summary>Refuses a JSON patch that could copy a value to a field that is not masked, or test a guess.</summary>
    internal static void CheckPatch(KubernetesRequest request)
    {
        if (request.ContentType == DryRunEnforcer.JsonPatchType && !(DryRunEnforcer.ParseJson(request.Body) is JsonArray operations
            && operations.All(operation => operation is JsonObject fields && fields["op"]?.ToString() is "add" or "remove" or "replace")))
            throw new KubernetesRefusalException("in a preview, a JSON patch for a Secret can use only add, remove and replace operations");
    }

    private static bool IsPrivateAnnotation(string name) =>
        !PublicAnnotationPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static void MaskForClient(JsonObject secret)
    {
        ReplaceValues(secret["data"], (_, _) => EncodedMask);
        ReplaceValues(secret["stringData"], (_, _) => Mask);
        ReplaceValues(secret["metadata"]?["annotations"], (name, value) =>
            name == LastAppliedAnnotation ? MaskLastApplied(value) : IsPrivateAnnotation(name) ? Mask : value);
    }

    /// <summary>Keeps the annotation's keys, which <c>kubectl apply</c> needs to work out what to remove.</summary>
    private static string MaskLastApplied(string json)
    {
        if (DryRunEnforcer.ParseJson(Encoding.UTF8.GetBytes(json)) is not JsonObject applied || applied["metadata"] is not JsonObject)
            return "{}";
        MaskForClient(applied);
        return applied.ToJsonString();
    }

    private static void ReplaceValues(JsonNode? node, Func<string, string, string> replace)
    {
        if (node is not JsonObject map)
            return;
        foreach (var (name, value) in map.ToList())
            map[name] = replace(name, value?.ToString() ?? "");
    }

    private static void MaskPair(JsonNode? before, JsonNode? after, Func<string, bool> isPrivate)
    {
        var changed = (before as JsonObject ?? []).Where(pair => after?[pair.Key] is { } value && !JsonNode.DeepEquals(value, pair.Value))
            .Select(pair => pair.Key).ToHashSet(StringComparer.Ordinal);
        ReplaceValues(before, (name, value) => !isPrivate(name) ? value : changed.Contains(name) ? Mask + " (before)" : Mask);
        ReplaceValues(after, (name, value) => !isPrivate(name) ? value : changed.Contains(name) ? Mask + " (after)" : Mask);
    }

    private static string DescribeWithoutValues(JsonObject status)
    {
        var causes = (status["details"]?["causes"] as JsonArray ?? []).Select(cause => $"{cause?["field"]}: {cause?["reason"]}").ToList();
        return $"the Secret was not accepted{(causes.Count == 0 ? "" : $" ({string.Join(", ", causes)})")}. "
            + "Previews omit the API server's full message, because it can contain the Secret's values";
    }
}
