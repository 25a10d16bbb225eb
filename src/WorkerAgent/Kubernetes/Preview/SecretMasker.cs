using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Keeps the values of Secrets out of previews.</summary>
internal sealed class SecretMasker
{
    internal const string LastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
    private const string Mask = "***";

    // Clients decode the values, so the mask must be valid base64. This is `***`.
    private const string EncodedMask = "Kioq";

    // Tools copy a Secret's values into annotations, so only the annotations that clients act on stay readable.
    private static readonly string[] PublicAnnotationPrefixes = ["meta.helm.sh/", "helm.sh/", "kubernetes.io/service-account."];

    // The hash of the value behind each placeholder that the client has received.
    private readonly Dictionary<string, string> _hashByPlaceholder = new(StringComparer.Ordinal);

    // The hashes of the values in the Helm releases that the client has read.
    private readonly HashSet<string> _releasedHashes = new(StringComparer.Ordinal);

    internal static bool IsHelmRelease(JsonNode? secret) => secret?["type"]?.ToString() == KubernetesAccessRules.HelmReleaseType;

    /// <summary>
    /// Replaces the values in a response to a request for Secrets with placeholders. A value that the client has already received as part
    /// of a Helm release stays, so that a chart's <c>lookup</c> and the checksums that depend on it give their real results.
    /// </summary>
    /// <param name="keepHelmReleases">Whether Helm's release Secrets stay readable.</param>
    internal KubernetesResponse MaskResponse(KubernetesResponse response, bool keepHelmReleases, CancellationToken cancellationToken)
    {
        if (response.ParseObject() is not { } body)
            return KubernetesResponse.FromError(503, $"the API server's response (HTTP {response.StatusCode}) is not JSON, so Cavra cannot mask it");
        foreach (var secret in body.EnumerateObjects())
        {
            if (keepHelmReleases && IsHelmRelease(secret))
                _releasedHashes.UnionWith(HelmReleaseReader.ReadSecretValues(secret, cancellationToken).Select(Hash));
            else
                MaskForClient(secret, (key, value) => CreatePlaceholder(secret, key, value));
        }

        return response with { Body = Encoding.UTF8.GetBytes(body.ToJsonString()) };
    }

    /// <summary>Restores each value that the client has written back as the placeholder of an equal value.</summary>
    internal void ResolvePlaceholders(JsonObject? before, JsonObject after) => ReplaceValues(after["data"], (key, value) =>
        before.FindText("data", key) is { } live && _hashByPlaceholder.GetValueOrDefault(value) == Hash(live) ? live : value);

    /// <summary>Replaces the values in two versions of a Secret with masks that show only whether each value differs.</summary>
    internal static void MaskForDiff(JsonObject? before, JsonObject? after)
    {
        MaskPair(before?["data"], after?["data"], _ => true);
        MaskPair(before?["stringData"], after?["stringData"], _ => true);
        MaskPair(before?["metadata"]?["annotations"], after?["metadata"]?["annotations"], IsPrivateAnnotation);
    }

    /// <summary>Returns whether a request is a JSON patch that could copy a value to a field that is not masked, or test a guess.</summary>
    internal static bool CanPatchRevealValues(KubernetesRequest request) =>
        request.ContentType == DryRunEnforcer.JsonPatchType && !(DryRunEnforcer.ParseJson(request.Body) is JsonArray operations
            && operations.All(operation => operation.FindText("op") is "add" or "remove" or "replace"));

    /// <summary>Returns whether a decoded value is a mask or a placeholder that Cavra has put in place of a real value.</summary>
    internal static bool IsPlaceholder(ReadOnlySpan<byte> value) => value.StartsWith("***"u8) && value.EndsWith("***"u8);

    private static bool IsPrivateAnnotation(string name) =>
        !PublicAnnotationPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static string Hash(SecretValue value) => Hash(Convert.ToBase64String(value.Bytes));

    private static string Hash(string value) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(value)));

    private static void MaskForClient(JsonObject secret, Func<string, string, string> maskData)
    {
        ReplaceValues(secret["data"], maskData);
        ReplaceValues(secret["stringData"], (_, _) => Mask);
        ReplaceValues(secret["metadata"]?["annotations"], (name, value) =>
            name == LastAppliedAnnotation ? MaskLastApplied(value) : IsPrivateAnnotation(name) ? Mask : value);
    }

    /// <summary>Keeps the annotation's keys, which <c>kubectl apply</c> needs to work out what to remove.</summary>
    private static string MaskLastApplied(string json)
    {
        if (DryRunEnforcer.ParseJson(Encoding.UTF8.GetBytes(json)) is not JsonObject applied || applied["metadata"] is not JsonObject)
            return "{}";
        MaskForClient(applied, (_, _) => EncodedMask);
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

    private string CreatePlaceholder(JsonObject secret, string key, string value)
    {
        var hash = Hash(value);
        if (_releasedHashes.Contains(hash))
            return value;
        var source = $"{secret.FindText("metadata", "namespace")}/{secret.FindText("metadata", "name")}/{key}";
        var placeholder = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Mask}{source}{Mask}"));
        _hashByPlaceholder[placeholder] = hash;
        return placeholder;
    }
}
