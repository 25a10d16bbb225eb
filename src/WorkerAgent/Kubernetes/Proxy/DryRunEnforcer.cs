using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>
/// Makes a mutating request either a dry run everywhere that the API server looks, or nowhere. For a DELETE with a body, the API server
/// reads only the body and ignores <c>dryRun</c> in the query.
/// </summary>
internal static class DryRunEnforcer
{
    internal const string JsonType = "application/json";
    internal const string JsonPatchType = "application/json-patch+json";
    internal const string ApplyType = "application/apply-patch+yaml";
    internal const string YamlType = "application/yaml";
    internal const string ProtobufType = "application/vnd.kubernetes.protobuf";
    private const string Option = "dryRun";

    private static readonly string[] SupportedTypes =
    [
        JsonType, JsonPatchType, ProtobufType, YamlType, "application/merge-patch+json", "application/strategic-merge-patch+json", ApplyType,
    ];

    /// <summary>Returns the request to forward. If it is a dry run, its query says so. The body of a DELETE is converted to JSON.</summary>
    /// <param name="force">Whether to make the request a dry run even if the client did not ask for one.</param>
    /// <exception cref="KubernetesRefusalException">The request's options cannot be read with certainty.</exception>
    internal static KubernetesRequest Normalize(KubernetesRequest request, bool force)
    {
        var info = request.Info;
        if (info.GetParameter(Option) is not (null or "All"))
            throw KubernetesRefusalException.ForBadRequest("the only valid value of dryRun is All");
        var mediaType = request.ContentType?.Split(';')[0].Trim().ToLowerInvariant() ?? JsonType;
        if (!request.Body.IsEmpty && !SupportedTypes.Contains(mediaType))
            throw new KubernetesRefusalException("the request's content type is not supported. Send JSON, YAML or Protobuf", 415);
        request = request with { ContentType = mediaType };
        var isDryRun = force || info.IsDryRun;
        if (info.Method == HttpMethod.Delete && !request.Body.IsEmpty)
        {
            var options = mediaType == ProtobufType ? DeleteOptionsProtobufReader.Read(request.Body.Span) : ParseObject(request);
            isDryRun |= AsksForDryRun(options);
            if (isDryRun)
                options[Option] = new JsonArray("All");
            request = request with { ContentType = JsonType, Body = Encoding.UTF8.GetBytes(options.ToJsonString()) };
        }
        else if (info.Subresource == "eviction" && mediaType == JsonType)
        {
            // `kubectl drain` asks only in the body. The API server applies the query to an eviction whatever its body says.
            isDryRun |= ParseObject(request)["deleteOptions"] is JsonObject options && AsksForDryRun(options);
        }

        return isDryRun ? request with { Info = info.WithParameter(Option, "All") } : request;
    }

    /// <summary>Parses a JSON body. Returns null if it is malformed or has a duplicate key, which parsers resolve differently.</summary>
    internal static JsonNode? ParseJson(ReadOnlyMemory<byte> body)
    {
        try
        {
            var options = new JsonDocumentOptions { MaxDepth = KubernetesResponse.MaxJsonDepth, AllowDuplicateProperties = false };
            var node = JsonNode.Parse(body.Span, documentOptions: options);
            // Strings are decoded lazily, so write the document once to find invalid Unicode.
            _ = node?.ToJsonString();
            return node;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static JsonObject ParseObject(KubernetesRequest request) =>
        (request.ContentType == JsonType ? ParseJson(request.Body) : null) as JsonObject
        ?? throw KubernetesRefusalException.ForBadRequest($"the body of '{request.Info}' must be a JSON object without duplicate keys");

    private static bool AsksForDryRun(JsonObject options) => options[Option] switch
    {
        null or JsonArray { Count: 0 } => false,
        JsonArray values when values.All(value => value?.ToJsonString() == "\"All\"") => true,
        _ => throw KubernetesRefusalException.ForBadRequest("the only valid value of dryRun is [\"All\"]"),
    };
}
