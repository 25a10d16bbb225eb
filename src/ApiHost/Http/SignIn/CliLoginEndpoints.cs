using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Tells <c>cavra login</c> which identity provider and OAuth client to use. The response is public and the same for every tenant, because
/// the caller has no token yet.
/// </summary>
internal sealed class CliLoginEndpoints(ApiSettings settings)
{
    private const string Example = """
        {"issuer":"https://login.example/realms/acme","client_id":"cavra-cli","client_secret":null,"scope":"openid offline_access",
        "redirect_uri":"http://127.0.0.1/callback","prompt":"consent"}
        """;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGroup("/auth").AllowAnonymous().MapGet(
        "/cli",
        GetLoginSettingsAsync,
        new RouteDoc("Get the identity provider settings for CLI login") { ResponseExample = Example, ErrorCodes = [ApiError.NotFound] });

    private Task GetLoginSettingsAsync(HttpContext context)
    {
        if (settings.CliLogin is not { } login)
            return ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, settings.IsDevelopment
                ? "CLI login is unavailable because this development instance has no identity provider."
                : $"CLI login is not configured. Set {HostSettings.CliClientId.VariableName} on the server.");
        return ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("issuer", settings.Issuer);
            json.WriteString("client_id", login.ClientId);
            json.WriteString("client_secret", login.PublicSecret);
            json.WriteString("scope", IssuerScopes.GetCliScope(settings, login.Scope));
            json.WriteString("redirect_uri", login.RedirectUri);
            json.WriteString("prompt", login.Prompt);
            json.WriteEndObject();
        });
    }
}
