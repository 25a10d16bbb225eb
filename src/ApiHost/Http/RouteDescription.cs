using System.Net.Mime;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Endpoint metadata for the facts about a route that ASP.NET has no metadata for. <see cref="RouteDescriptionExtensions"/> sets them.
/// </summary>
internal sealed class RouteDescription
{
    /// <summary>The status code of a successful response.</summary>
    public int Status { get; set; } = StatusCodes.Status200OK;

    public string ResponseMediaType { get; set; } = MediaTypeNames.Application.Json;

    public string? ResponseExample { get; set; }

    public List<(string Name, string Description, bool IsInteger)> ResponseHeaders { get; } = [];

    /// <summary>The error codes that the endpoint can return in addition to the generic ones.</summary>
    public List<ApiError> ErrorCodes { get; } = [];

    /// <summary>Whether request errors use the assurance contract's <c>{"code", "detail"}</c> format instead of problem details.</summary>
    public bool UsesPlainErrors { get; set; }

    public bool SupportsIdempotencyKey { get; set; }

    public bool SupportsIfMatch { get; set; }

    /// <summary>The request record or <see cref="JsonElement"/> that ASP.NET binds, or null if it binds no body.</summary>
    public Type? BodyType { get; set; }

    /// <summary>The schema name of a body that is not a request record.</summary>
    public string? BodyName { get; set; }

    public Func<JsonObject>? BodySchema { get; set; }

    public IReadOnlyList<RequestField>? BodyFields { get; set; }

    /// <summary>The media types of the request body. Empty if the route takes none.</summary>
    public IReadOnlyList<string> BodyMediaTypes { get; set; } = [];

    public string? BodyExample { get; set; }

    public int MaxBodyBytes { get; set; } = RequestBodyReader.MaxBodyBytes;

    public bool AllowsEmptyBody { get; set; }

    /// <summary>The record whose properties are the query parameters.</summary>
    public Type? QueryType { get; set; }

    /// <summary>False if the handler checks the query itself.</summary>
    public bool IsQueryChecked { get; set; } = true;

    public bool IgnoresUnknownQuery { get; set; }

    public bool AcceptsJson => BodyMediaTypes.Contains(MediaTypeNames.Application.Json);

    public static RouteDescription From(Endpoint endpoint) => endpoint.Metadata.GetRequiredMetadata<RouteDescription>();

    /// <summary>Returns the endpoint's description, and adds one if it has none.</summary>
    public static RouteDescription From(EndpointBuilder endpoint)
    {
        if (endpoint.Metadata.OfType<RouteDescription>().FirstOrDefault() is { } existing) return existing;
        var description = new RouteDescription();
        endpoint.Metadata.Add(description);
        return description;
    }

    /// <summary>Sets the media type of the body to JSON, unless the route lists its own.</summary>
    public void DefaultToJsonBody()
    {
        if (BodyMediaTypes.Count == 0) BodyMediaTypes = [MediaTypeNames.Application.Json];
    }
}
