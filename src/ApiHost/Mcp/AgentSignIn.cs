using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Serves the OAuth protected resource metadata (RFC 9728) that the Model Context Protocol requires. The metadata directs AI agents to the
/// organization's identity provider for user sign-in.
/// </summary>
internal sealed class AgentSignIn(ApiSettings settings)
{
    private const string Path = "/mcp";
    private const string WellKnown = "/.well-known/oauth-protected-resource";

    private const string Example = """
        {"resource":"https://cavra.example/mcp","authorization_servers":["https://login.example/realms/acme"],"scopes_supported":["openid"],
        "bearer_methods_supported":["header"],"resource_name":"Cavra Actors"}
        """;

    /// <summary>Maps the metadata URL for <c>/mcp</c>, and the root metadata URL that clients try when no response has specified one.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup(WellKnown).AllowAnonymous();
        foreach (var place in new[] { "", Path })
            open.Get(place, Tell, new RouteDoc("Get the OAuth protected resource metadata for AI agent sign-in (RFC 9728)")
            {
                AnswerExample = Example,
                Codes = [ApiError.NotFound],
            });
    }

    /// <summary>Returns the <c>WWW-Authenticate</c> header value for a request without a valid token.</summary>
    public string Challenge(HttpRequest request) => settings.AgentClients.IsEmpty || !request.Path.StartsWithSegments(Path, StringComparison.Ordinal)
        ? "Bearer"
        : $"Bearer resource_metadata=\"{Root(request)}{WellKnown}{Path}\", scope=\"{settings.AgentScope}\"";

    private Task Tell(HttpContext context) => settings.AgentClients.IsEmpty
        ? ProblemAnswer.Write(context, ApiError.NotFound, "Sign-in for AI agents is not configured. Give the agent a service account token instead.")
        : Answer.Json(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("resource", Root(context.Request) + Path);
            Write(json, "authorization_servers", settings.Issuer);
            Write(json, "scopes_supported", settings.AgentScope.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            Write(json, "bearer_methods_supported", "header");
            json.WriteString("resource_name", "Cavra Actors");
            json.WriteEndObject();
        });

    private string Root(HttpRequest request) => settings.PublicUrl ?? $"{request.Scheme}://{request.Host}";

    private static void Write(Utf8JsonWriter json, string name, params ReadOnlySpan<string> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
