using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>A request with its complete body.</summary>
/// <param name="ContentType">The media type of the body. kubectl and Helm send some objects as Protobuf or YAML.</param>
internal sealed record KubernetesRequest(KubernetesRequestInfo Info, string? ContentType = null, ReadOnlyMemory<byte> Body = default)
{
    /// <summary>The client's User-Agent. The API server derives the default field manager from it.</summary>
    internal string? UserAgent { get; init; }

    internal bool IsFromHelm => UserAgent?.StartsWith("Helm/", StringComparison.Ordinal) == true;

    /// <summary>The JSON form to ask for if the response is read into memory.</summary>
    internal string Accept { get; init; } = "application/json";

    /// <summary>Creates a request of the worker's own.</summary>
    /// <exception cref="KubernetesRefusalException">The path or query is malformed.</exception>
    internal static KubernetesRequest Create(HttpMethod method, string pathAndQuery, JsonNode? body = null, string contentType = "application/json") =>
        new(KubernetesRequestParser.Parse(method.Method, pathAndQuery), body is null ? null : contentType,
            body is null ? default : Encoding.UTF8.GetBytes(body.ToJsonString()));
}

/// <summary>A response with its complete body. The client always asks for JSON.</summary>
internal sealed record KubernetesResponse(int StatusCode, ReadOnlyMemory<byte> Body)
{
    private const int MaxMessageLength = 2000;

    /// <summary>The nesting limit for objects. The schemas in custom resource definitions exceed the default of 64.</summary>
    internal const int MaxJsonDepth = KubeYamlReader.MaxDepth;

    internal string ContentType { get; init; } = "application/json";

    /// <summary>The headers to pass on to the step, such as <c>Warning</c> and <c>Retry-After</c>.</summary>
    internal ImmutableArray<KeyValuePair<string, string>> Headers { get; init; } = [];

    internal bool IsSuccess => StatusCode is >= 200 and < 300;

    /// <summary>Whether the API server's own validation has rejected the object. An admission webhook gives another reason.</summary>
    internal bool IsInvalid => StatusCode is 400 or 422 && ParseObject().FindText("reason") is "Invalid" or "BadRequest";

    internal static KubernetesResponse FromJson(int statusCode, JsonNode body) => new(statusCode, Encoding.UTF8.GetBytes(body.ToJsonString()));

    /// <summary>Creates an error in the API server's own format.</summary>
    internal static KubernetesResponse FromError(int statusCode, string message) => FromJson(statusCode, new JsonObject
    {
        ["kind"] = "Status",
        ["apiVersion"] = "v1",
        ["metadata"] = new JsonObject(),
        ["status"] = "Failure",
        ["message"] = message,
        ["reason"] = statusCode switch
        {
            400 => "BadRequest",
            403 => "Forbidden",
            404 => "NotFound",
            409 => "Conflict",
            413 => "RequestEntityTooLarge",
            415 => "UnsupportedMediaType",
            422 => "UnprocessableEntity",
            _ => "ServiceUnavailable",
        },
        ["code"] = statusCode,
    });

    /// <summary>Parses the body. Returns null if it is not a JSON object.</summary>
    internal JsonObject? ParseObject()
    {
        try
        {
            return JsonNode.Parse(Body.Span, documentOptions: new() { MaxDepth = MaxJsonDepth, AllowDuplicateProperties = false }) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the API server's reason for an error.</summary>
    internal string GetErrorMessage()
    {
        var message = ParseObject()?["message"] is JsonValue value && value.TryGetValue<string>(out var text) ? text : $"HTTP {StatusCode}";
        return message.Length > MaxMessageLength ? message[..MaxMessageLength] + "..." : message;
    }
}
