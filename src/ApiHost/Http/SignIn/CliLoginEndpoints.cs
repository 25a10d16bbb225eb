using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Tells <c>cavra login</c> which identity provider and OAuth client to use. The response is public and the same for every tenant, because
/// the caller has no token yet.
/// </summary>
internal sealed class CliLoginEndpoints(ApiSettings settings, BuiltInSignInService? builtIn = null)
{
    private const string Example = """
        {"issuer":"https://login.example/realms/acme","client_id":"cavra-cli","client_secret":null,"scope":"openid offline_access",
        "redirect_uri":"http://127.0.0.1/callback","prompt":"consent"}
        """;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/auth/cli", GetLoginSettings)
        .WithSummary("Get the identity provider settings for CLI login")
        .WithResponseExample(Example).ProducesErrors(ApiError.NotFound)
        .AllowAnonymous();

    private ApiResult<CliLoginAnswer> GetLoginSettings()
    {
        if (settings.CliLogin is null && builtIn is not null) return builtIn.CliLogin;
        if (settings is { CliLogin: null, IsDevelopment: true })
            return Refusal.Create(ApiError.NotFound, "CLI login is unavailable because this development instance has no identity provider.")
                .WithCause(new(CauseKinds.DevelopmentInstance));
        if (settings.CliLogin is not { } login)
            return Refusal.Create(ApiError.NotFound, $"CLI login is not configured. Set {HostSettings.CliClientId.VariableName} on the server.");
        return new CliLoginAnswer(
            settings.Issuer, login.ClientId, login.PublicSecret, IssuerScopes.GetCliScope(settings, login.Scope), login.RedirectUri, login.Prompt);
    }
}

/// <summary>The identity provider and OAuth client for <c>cavra login</c>.</summary>
internal sealed record CliLoginAnswer(string? Issuer, string ClientId, string? ClientSecret, string Scope, string? RedirectUri, string? Prompt);
