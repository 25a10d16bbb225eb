using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Endpoint metadata that describes a route in the OpenAPI document. A test verifies that every route has this metadata.</summary>
internal sealed record RouteDoc(string Summary)
{
    /// <summary>The status code of a successful response.</summary>
    public int Status { get; init; } = 200;

    /// <summary>The wire type of the response body, or null if there is no body or it has another media type.</summary>
    public Type? ResponseType { get; init; }

    public string ResponseMediaType { get; init; } = "application/json";

    /// <summary>An example response body, as JSON.</summary>
    public string? ResponseExample { get; init; }

    /// <summary>The custom headers of a successful response.</summary>
    public ImmutableArray<ResponseHeaderDoc> ResponseHeaders { get; init; } = [];

    /// <summary>The JSON request body, or null if the request has no body or a binary one.</summary>
    public RequestBodyDoc? Body { get; init; }

    /// <summary>The media types that the request body can have.</summary>
    public ImmutableArray<string> BodyMediaTypes { get; init; } = ["application/json"];

    /// <summary>An example request body, as JSON.</summary>
    public string? BodyExample { get; init; }

    public ImmutableArray<QueryParameterDoc> QueryParameters { get; init; } = [];

    /// <summary>The error codes that the endpoint can return in addition to the generic ones.</summary>
    public ImmutableArray<ApiError> ErrorCodes { get; init; } = [];

    /// <summary>Whether request errors use the assurance contract's <c>{"code", "detail"}</c> format instead of problem details.</summary>
    public bool UsesPlainErrors { get; init; }

    /// <summary>Whether the endpoint accepts an <c>Idempotency-Key</c> header.</summary>
    public bool SupportsIdempotencyKey { get; init; }

    /// <summary>Whether the endpoint accepts an <c>If-Match</c> header although its response is not <see cref="IVersioned"/>.</summary>
    public bool SupportsIfMatch { get; init; }

    public static void ApplyToEndpoint(EndpointBuilder endpoint)
    {
        if (endpoint.Metadata.OfType<RouteDoc>().LastOrDefault() is not { } doc) return;
        endpoint.Metadata.Add(new EndpointSummaryAttribute(doc.Summary));
        if (doc.ResponseType is not null) endpoint.Metadata.Add(new ProducesResponseTypeMetadata(200, doc.ResponseType, ["application/json"]));
        var route = RouteDescription.From(endpoint);
        (route.Status, route.ResponseMediaType, route.ResponseExample) = (doc.Status, doc.ResponseMediaType, doc.ResponseExample);
        (route.UsesPlainErrors, route.SupportsIdempotencyKey) = (doc.UsesPlainErrors, doc.SupportsIdempotencyKey);
        (route.SupportsIfMatch, route.BodyExample, route.QueryParameters) = (doc.SupportsIfMatch, doc.BodyExample, doc.QueryParameters);
        route.ResponseHeaders.AddRange(doc.ResponseHeaders.Select(h => (h.Name, h.Description, h.Schema.Contains("integer", StringComparison.Ordinal))));
        route.ErrorCodes.AddRange(doc.ErrorCodes);
        if (doc.Body is not null || doc.BodyMediaTypes is ["application/octet-stream"]) route.BodyMediaTypes = doc.BodyMediaTypes;
        if (doc.Body?.Schema is not null) (route.BodyName, route.BodySchema) = (doc.Body.Name, doc.Body.Schema);
    }
}

/// <summary>
/// Describes a query parameter for the OpenAPI document. <paramref name="Schema"/> is JSON Schema text and defaults to a string schema.
/// </summary>
internal sealed record QueryParameterDoc(string Name, string Description, bool Required = false, string Schema = """{"type":"string"}""")
{
    public const string IntegerSchema = """{"type":"integer"}""";

    public const string BooleanSchema = """{"type":"boolean"}""";

    public const string StringListSchema = """{"type":"array","items":{"type":"string"}}""";

    public const string ObjectSchema = """{"type":"object"}""";

    /// <summary>The paging parameters that every list endpoint accepts.</summary>
    public static readonly ImmutableArray<QueryParameterDoc> PagingParameters =
    [
        new("limit", "Page size (default: 50)", Schema: """{"type":"integer","minimum":1,"maximum":200}"""),
        new("cursor", "The next_cursor value from the previous page"),
    ];

    /// <summary>Creates the schema of a string that must be one of the given values.</summary>
    public static string CreateEnumSchema(string commaSeparated) =>
        """{"type":"string","enum":[""" + string.Join(',', commaSeparated.Split(", ").Select(w => $"\"{w}\"")) + "]}";
}

/// <summary>Describes a response header for the OpenAPI document. <paramref name="Schema"/> is JSON Schema text.</summary>
internal sealed record ResponseHeaderDoc(string Name, string Description, string Schema);

/// <summary>Maps reflection-free request handlers together with their OpenAPI metadata.</summary>
internal static class DocumentedRouteExtensions
{
    public static IEndpointConventionBuilder MapGet(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.MapDocumentedRoute(HttpMethods.Get, pattern, handler, doc);

    public static IEndpointConventionBuilder MapPost(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.MapDocumentedRoute(HttpMethods.Post, pattern, handler, doc);

    public static IEndpointConventionBuilder MapPut(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.MapDocumentedRoute(HttpMethods.Put, pattern, handler, doc);

    public static IEndpointConventionBuilder MapDelete(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.MapDocumentedRoute(HttpMethods.Delete, pattern, handler, doc);

    private static IEndpointConventionBuilder MapDocumentedRoute(
        this IEndpointRouteBuilder routes, string method, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.MapMethods(pattern, [method], handler).WithMetadata(doc);
}
