using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>What the OpenAPI document says of a route; stands on every route as metadata (a test holds that).</summary>
internal sealed record RouteDoc(string Summary)
{
    /// <summary>The status of a good answer.</summary>
    public int Status { get; init; } = 200;

    /// <summary>The wire type of the answer's body; null for none or another media type.</summary>
    public Type? Answer { get; init; }

    /// <summary>Media type of the answer.</summary>
    public string AnswerType { get; init; } = "application/json";

    /// <summary>Example of the answer, as JSON.</summary>
    public string? AnswerExample { get; init; }

    /// <summary>The request's JSON body; null when it has none.</summary>
    public BodyDoc? Body { get; init; }

    /// <summary>Media types of the request, when it is not JSON alone.</summary>
    public ImmutableArray<string> BodyTypes { get; init; } = ["application/json"];

    /// <summary>Example of the request, as JSON.</summary>
    public string? BodyExample { get; init; }

    /// <summary>Query parameters.</summary>
    public ImmutableArray<Field> Query { get; init; } = [];

    /// <summary>Codes of refusals besides the generic ones.</summary>
    public ImmutableArray<ApiError> Codes { get; init; } = [];

    /// <summary>Whether errors of the request are <c>{"code", "detail"}</c> as in the assurance contract, and not problem documents.</summary>
    public bool PlainErrors { get; init; }

    /// <summary>Whether it takes <c>Idempotency-Key</c>.</summary>
    public bool Idempotent { get; init; }
}

/// <summary>A query parameter. <paramref name="Schema"/> is JSON Schema text; by default a string.</summary>
internal sealed record Field(string Name, string Description, bool Required = false, string Schema = """{"type":"string"}""")
{
    /// <summary>Schema of an integer.</summary>
    public const string Integer = """{"type":"integer"}""";

    /// <summary>Schema of a boolean.</summary>
    public const string Boolean = """{"type":"boolean"}""";

    /// <summary>Schema of a list of strings.</summary>
    public const string Strings = """{"type":"array","items":{"type":"string"}}""";

    /// <summary>Schema of an object.</summary>
    public const string Object = """{"type":"object"}""";

    /// <summary>The parameters of every list.</summary>
    public static readonly ImmutableArray<Field> Page =
    [
        new("limit", "Page size (default: 50)", Schema: """{"type":"integer","minimum":1,"maximum":200}"""),
        new("cursor", "The next_cursor value from the previous page"),
    ];

    /// <summary>Schema of one of some words.</summary>
    public static string OneOf(string commaSeparated) =>
        """{"type":"string","enum":[""" + string.Join(',', commaSeparated.Split(", ").Select(w => $"\"{w}\"")) + "]}";
}

/// <summary>How routes are mapped here: a handler without reflection, with its document.</summary>
internal static class Routes
{
    /// <summary>Maps a GET.</summary>
    public static IEndpointConventionBuilder Get(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.Map(HttpMethods.Get, pattern, handler, doc);

    /// <summary>Maps a POST.</summary>
    public static IEndpointConventionBuilder Post(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.Map(HttpMethods.Post, pattern, handler, doc);

    /// <summary>Maps a PUT.</summary>
    public static IEndpointConventionBuilder Put(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.Map(HttpMethods.Put, pattern, handler, doc);

    /// <summary>Maps a DELETE.</summary>
    public static IEndpointConventionBuilder Delete(this IEndpointRouteBuilder routes, string pattern, RequestDelegate handler, RouteDoc doc) =>
        routes.Map(HttpMethods.Delete, pattern, handler, doc);

    private static IEndpointConventionBuilder Map(
        this IEndpointRouteBuilder routes, string method, string pattern, RequestDelegate handler, RouteDoc doc)
    {
        var route = routes.MapMethods(pattern, [method], handler).WithMetadata(doc);
        route.Add(RunScope.Guard);
        return route;
    }
}
