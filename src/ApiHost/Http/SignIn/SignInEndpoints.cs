using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Endpoints for console sign-in and sign-out (docs/adr/0016). They require no token, and the session endpoints accept browser requests
/// only from the console's own origin.
/// </summary>
internal sealed class SignInEndpoints(
    ApiSettings settings, BrowserSessionManager browserSessions, OidcSignInService oidcSignIn, WallClock clock, BuiltInSignInService? builtIn = null)
{
    private const string SignedInExample =
        """
        {"session":{"token":"eyJ...","expires_at":"2026-01-31T12:00:00.000Z","expires_in":300,"subject":"operator","tenant":"demo",
        "roles":["operator"]},"ways":{"issuer":null,"development":[],"why_not":null},"issuer_away":false,"issuer_sign_out":null}
        """;

    private const string SignedOutExample =
        """{"session":null,"ways":{"issuer":null,"development":[],"why_not":null},"issuer_away":false,"issuer_sign_out":null}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var anonymous = routes.MapGroup("/auth").AllowAnonymous();
        var session = anonymous.MapGroup("/session").WithGuard(CheckOrigin).ProducesErrors(ApiError.Forbidden);
        session.MapGet("", GetBrowserSessionAsync)
            .WithSummary("Get the signed-in user and the available sign-in methods").WithResponseExample(SignedInExample);
        session.MapPost("", SignInAsync)
            .WithSummary("Sign in to the console with a token or a development identity")
            .WithRequestExample("""{"subject":"operator"}""").WithResponseExample(SignedInExample).ProducesErrors(ApiError.Unauthorized);
        session.MapDelete("", SignOutAsync).WithSummary("Sign out of the console").WithResponseExample(SignedOutExample);

        var redirects = anonymous.MapGroup("").WithStatus(StatusCodes.Status302Found).ProducesContent("text/html");
        redirects.MapGet("/issuer", oidcSignIn.StartSignInAsync)
            .WithSummary("Redirect to the identity provider to sign in")
            .WithQuery<StartSignInQuery>(isChecked: false).ProducesErrors(ApiError.NotFound);
        redirects.MapGet("/callback", oidcSignIn.HandleCallbackAsync)
            .WithSummary("Complete sign-in after the identity provider redirects back")
            .WithQuery<SignInCallbackQuery>(isChecked: false);
    }

    private async Task GetBrowserSessionAsync(HttpContext context)
    {
        var token = await browserSessions.GetOrRefreshTokenAsync(context);
        if (token.Caller is null && builtIn is not null
            && await builtIn.CreateTokenAsync(context) is ({ Caller: not null } or { IsDisabled: true }) and var builtInToken)
            token = builtInToken;
        await WriteSignInStatusAsync(context, token);
    }

    private async Task SignInAsync(SignInRequest request, HttpContext context)
    {
        var subject = request.Subject;
        if (subject is not null && GetDevSignInDenialReason(context) is { } denialReason)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.Forbidden, denialReason);
            return;
        }

        var token = request.Token?.Trim() ?? CreateDevelopmentToken(subject!);
        if (token is null || await browserSessions.SignInWithTokenAsync(context, token) is not { } caller)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.Unauthorized,
                subject is null ? "The token is not valid for this server." : "No development identity with this name was found.");
            return;
        }

        await WriteSignInStatusAsync(context, new BrowserToken(caller, token));
    }

    private async Task SignOutAsync(HttpContext context)
    {
        var signOutUrl = await oidcSignIn.GetSignOutUrlAsync(context);
        await BrowserSessionManager.SignOutAsync(context);
        if (builtIn is not null) await builtIn.SignOutAsync(context);
        await WriteSignInStatusAsync(context, default, signOutUrl);
    }

    private Refusal? CheckOrigin(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        ConsoleOriginChecker.RestoreForwardedScheme(context);
        return ConsoleOriginChecker.IsSameOrigin(context.Request, settings)
            ? null
            : Refusal.Create(ApiError.Forbidden, "This request is allowed only from the console.");
    }

    private string? CreateDevelopmentToken(string subject)
    {
        var person = DevelopmentFileWriter.Users.FirstOrDefault(p => p.Name == subject);
        if (person.Name is null) return null;
        using var devIssuer = DevelopmentTokenIssuer.LoadOrCreate(settings.Data);
        return devIssuer.CreateToken(
            new DevelopmentTokenRequest
            {
                Subject = person.Name,
                Tenant = person.Tenant,
                Roles = person.Roles,
                Issuer = settings.Issuer,
                Audience = settings.PrimaryAudience,
            },
            clock.Time
        );
    }

    // Development sign-in requires no credentials, so allow it only for users who can already read `dev.json`.
    private string? GetDevSignInDenialReason(HttpContext context)
    {
        if (!settings.IsDevelopment)
            return "Development identities are unavailable because this instance uses an identity provider.";
        if (!ConsoleOriginChecker.HasLoopbackHostName(context.Request))
            return "Development identities are available only at http://127.0.0.1 and http://localhost. Sign in with a token.";
        return settings.AllowRemoteDevelopmentTokens || LoopbackPeerResolver.IsSameUserOrRoot(context.Connection)
            ? null
            : "The browser and the server are running as different operating system users. Sign in with a token from dev.json.";
    }

    private Task WriteSignInStatusAsync(HttpContext context, BrowserToken browserToken, string? signOutUrl = null)
    {
        var denialReason = GetDevSignInDenialReason(context);
        context.Response.Headers.CacheControl = "no-store";
        return ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WritePropertyName("session");
            if (browserToken.Caller is { } caller) WriteBrowserSession(json, caller, browserToken.Token);
            else json.WriteNullValue();
            json.WriteStartObject("ways");
            json.WriteString("issuer", settings.ConsoleClientId is null ? null : settings.Issuer);
            if (builtIn is not null) json.WriteString("built_in_url", builtIn.SignInUrl);
            json.WriteStartArray("development");
            foreach (var person in denialReason is null ? DevelopmentFileWriter.Users : [])
                WriteDevelopmentIdentity(json, person.Name, person.Tenant, person.Roles);
            json.WriteEndArray();
            json.WriteString("why_not", settings.IsDevelopment ? denialReason : null);
            json.WriteEndObject();
            json.WriteBoolean("issuer_away", browserToken.IsIssuerUnavailable);
            if (browserToken.IsDisabled) json.WriteBoolean("account_disabled", true);
            json.WriteString("issuer_sign_out", signOutUrl);
            json.WriteEndObject();
        });
    }

    private void WriteBrowserSession(Utf8JsonWriter json, AuthenticatedCaller caller, string token)
    {
        json.WriteStartObject();
        json.WriteString("token", token);
        json.WriteString("expires_at", caller.TokenExpiresAt);
        // Include a relative lifetime, because the browser's clock might be wrong.
        json.WriteNumber("expires_in", Math.Max(0, (int)(caller.TokenExpiresAt - clock.Time.GetUtcNow()).TotalSeconds));
        json.WriteString("subject", caller.Actor.Subject);
        json.WriteString("tenant", caller.Actor.Tenant.Value);
        WriteRoles(json, caller.Actor.Roles);
        if (caller.SignInId is not null) json.WriteString("account_url", builtIn?.AccountUrl);
        if (caller.Actor.EmergencyLogin is { } login) json.WriteString("emergency_login", login);
        json.WriteEndObject();
    }

    private static void WriteDevelopmentIdentity(Utf8JsonWriter json, string name, string tenant, IEnumerable<string> roles)
    {
        json.WriteStartObject();
        json.WriteString("name", name);
        json.WriteString("tenant", tenant);
        WriteRoles(json, roles);
        json.WriteEndObject();
    }

    private static void WriteRoles(Utf8JsonWriter json, IEnumerable<string> roles)
    {
        json.WriteStartArray("roles");
        foreach (var role in roles) json.WriteStringValue(role);
        json.WriteEndArray();
    }
}
