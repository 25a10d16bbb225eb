using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Signs users in at the configured identity provider, using the authorization code flow with PKCE. The server redeems the code, not the
/// browser, so tokens never pass through a URL or a script from another origin.
/// </summary>
internal sealed class OidcSignInService(ApiSettings settings, IOptionsMonitor<OpenIdConnectOptions> oidcOptions, ILogger<OidcSignInService> logger)
{
    /// <summary>Returns the URL that the identity provider redirects back to.</summary>
    public static string GetCallbackUrl(ApiSettings settings, HttpRequest request) =>
        (settings.PublicUrl ?? $"{request.Scheme}://{request.Host}") + ConsoleAuthentication.CallbackPath;

    /// <summary>Handles <c>GET /auth/issuer?return=/executions/4</c> by redirecting to the identity provider.</summary>
    public async Task StartSignInAsync(HttpContext context)
    {
        if (settings.ConsoleClientId is null)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "No identity provider is configured for sign-in.");
            return;
        }

        ConsoleOriginChecker.RestoreForwardedScheme(context);
        try
        {
            await context.ChallengeAsync(
                ConsoleAuthentication.OidcScheme, new() { RedirectUri = SanitizeReturnPath(context.Request.Query["return"].ToString()) });
        }
        catch (Exception e) when (IssuerEvents.IsIssuerUnavailable(e, context))
        {
            IssuerEvents.LogSignInFailed(logger, IssuerEvents.GetRootCauseMessage(e));
            context.Response.Redirect("/?sign_in=" + IssuerEvents.GetErrorCode(e));
        }
    }

    /// <summary>Handles <c>GET /auth/callback</c>. The identity provider redirects here with a code or an error, or after sign-out.</summary>
    public async Task HandleCallbackAsync(HttpContext context)
    {
        ConsoleOriginChecker.RestoreForwardedScheme(context);
        var query = context.Request.Query;
        if (settings.ConsoleClientId is null || !(query.ContainsKey("code") || query.ContainsKey("error")))
        {
            context.Response.Redirect("/");
            return;
        }

        var handlers = context.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>();
        var handler = (IAuthenticationRequestHandler)(await handlers.GetHandlerAsync(context, ConsoleAuthentication.OidcScheme))!;
        if (!await handler.HandleRequestAsync()) context.Response.Redirect("/?sign_in=refused");
    }

    /// <summary>Returns the identity provider's sign-out URL, or null if the provider has none or is unavailable.</summary>
    public async Task<string?> GetSignOutUrlAsync(HttpContext context)
    {
        if (settings.ConsoleClientId is null) return null;
        try
        {
            var configuration = await oidcOptions.Get(ConsoleAuthentication.OidcScheme).ConfigurationManager!.GetConfigurationAsync(
                context.RequestAborted);
            if (string.IsNullOrEmpty(configuration.EndSessionEndpoint)) return null;
            return new OpenIdConnectMessage
            {
                IssuerAddress = configuration.EndSessionEndpoint,
                ClientId = settings.ConsoleClientId,
                IdTokenHint = await context.GetTokenAsync(ConsoleAuthentication.CookieScheme, OpenIdConnectParameterNames.IdToken),
                // Reuse the callback URL, which is already registered with the identity provider.
                PostLogoutRedirectUri = GetCallbackUrl(settings, context.Request),
            }.CreateLogoutRequestUrl();
        }
        catch (Exception e) when (IssuerEvents.IsIssuerUnavailable(e, context))
        {
            return null;
        }
    }

    // Prevent open redirects. Browsers treat `//host` and `/\host` as URLs of other sites.
    private static string SanitizeReturnPath(string path) =>
        path.Length is > 1 and <= 500 && path[0] == '/' && path[1] is not ('/' or '\\') && !path.Any(char.IsControl) ? path : "/";
}
