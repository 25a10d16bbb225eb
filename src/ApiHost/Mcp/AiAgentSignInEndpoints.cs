using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Serves the OAuth protected resource metadata (RFC 9728) that the Model Context Protocol requires. The metadata directs AI agents to the
/// identity provider if it has clients for them, and otherwise to the built-in accounts.
/// </summary>
internal sealed class AiAgentSignInEndpoints(ApiSettings settings)
{
    private const string ResourcePath = "/mcp";
    private const string MetadataPath = "/.well-known/oauth-protected-resource";

    private const string MetadataExample = """
        {"resource":"https://cavra.example/mcp","authorization_servers":["https://login.example/realms/acme"],"scopes_supported":["openid"],
        "bearer_methods_supported":["header"],"resource_name":"Cavra Actors"}
        """;

    private bool UsesProvider => !settings.AiAgentClientIds.IsEmpty;

    private bool IsEnabled => UsesProvider || settings.HasBuiltInAccounts;

    private string Issuer => UsesProvider ? settings.Issuer : new Uri(settings.PublicUrl + "/").AbsoluteUri;

    private string Scope => UsesProvider ? settings.AiAgentScope : "openid";

    /// <summary>Maps the metadata URL for <c>/mcp</c>, and the root metadata URL that clients try when no response has specified one.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var anonymous = routes.MapGroup(MetadataPath).AllowAnonymous()
            .WithSummary("Get the OAuth protected resource metadata for AI agent sign-in (RFC 9728)")
            .WithResponseExample(MetadataExample).ProducesErrors(ApiError.NotFound);
        anonymous.MapGet("", GetResourceMetadataAsync);
        anonymous.MapGet(ResourcePath, GetResourceMetadataAsync);
    }

    /// <summary>Returns the <c>WWW-Authenticate</c> header value for a request without a valid token.</summary>
    public string GetChallengeHeader(HttpRequest request) =>
        !IsEnabled || !request.Path.StartsWithSegments(ResourcePath, StringComparison.Ordinal)
            ? "Bearer"
            : $"Bearer resource_metadata=\"{GetBaseUrl(request)}{MetadataPath}{ResourcePath}\", scope=\"{Scope}\"";

    private Task GetResourceMetadataAsync(HttpContext context) => !IsEnabled
        ? ProblemResponseWriter.WriteAsync(
            context, ApiError.NotFound, "Sign-in for AI agents is not configured. Give the agent a service account token instead.")
        : ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("resource", GetBaseUrl(context.Request) + ResourcePath);
            WriteStringArray(json, "authorization_servers", Issuer);
            WriteStringArray(json, "scopes_supported", Scope.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            WriteStringArray(json, "bearer_methods_supported", "header");
            json.WriteString("resource_name", "Cavra Actors");
            json.WriteEndObject();
        });

    private string GetBaseUrl(HttpRequest request) => settings.PublicUrl ?? $"{request.Scheme}://{request.Host}";

    private static void WriteStringArray(Utf8JsonWriter json, string name, params ReadOnlySpan<string> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
