using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Sign-in at the configured issuer: code flow with PKCE by the framework's handler. The code is redeemed here and not in the browser, so that no
/// token passes through an address or a script of another origin.
/// </summary>
internal sealed class IssuerSignIn(ApiSettings settings, IOptionsMonitor<OpenIdConnectOptions> issuer, ILogger<IssuerSignIn> logger)
{
    /// <summary>Where the issuer sends people back to.</summary>
    public static string CallbackAddress(ApiSettings settings, HttpRequest request) =>
        (settings.PublicUrl ?? $"{request.Scheme}://{request.Host}") + ConsoleAuthentication.Callback;

    /// <summary><c>GET /auth/issuer?return=/executions/4</c>: off to the issuer.</summary>
    public async Task Begin(HttpContext context)
    {
        if (settings.ConsoleClient is null)
        {
            await ProblemAnswer.Write(context, ApiError.NotFound, "No identity provider is configured for sign-in.");
            return;
        }

        ConsoleOrigin.Restore(context);
        try
        {
            await context.ChallengeAsync(ConsoleAuthentication.Issuer, new() { RedirectUri = Local(context.Request.Query["return"].ToString()) });
        }
        catch (Exception e) when (IssuerEvents.IsAway(e, context))
        {
            IssuerEvents.LogAway(logger, IssuerEvents.Cause(e));
            context.Response.Redirect("/?sign_in=issuer_unavailable");
        }
    }

    /// <summary><c>GET /auth/callback</c>: back from the issuer, with a code or a refusal, or after signing out there.</summary>
    public async Task End(HttpContext context)
    {
        ConsoleOrigin.Restore(context);
        var query = context.Request.Query;
        if (settings.ConsoleClient is null || !(query.ContainsKey("code") || query.ContainsKey("error")))
        {
            context.Response.Redirect("/");
            return;
        }

        var handlers = context.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>();
        var handler = (IAuthenticationRequestHandler)(await handlers.GetHandlerAsync(context, ConsoleAuthentication.Issuer))!;
        if (!await handler.HandleRequestAsync()) context.Response.Redirect("/?sign_in=refused");
    }

    /// <summary>Where somebody signs out at the issuer too; null when the issuer has no such place or does not answer.</summary>
    public async Task<string?> SignOutAddress(HttpContext context)
    {
        if (settings.ConsoleClient is null) return null;
        try
        {
            var configuration = await issuer.Get(ConsoleAuthentication.Issuer).ConfigurationManager!.GetConfigurationAsync(context.RequestAborted);
            if (string.IsNullOrEmpty(configuration.EndSessionEndpoint)) return null;
            return new OpenIdConnectMessage
            {
                IssuerAddress = configuration.EndSessionEndpoint,
                ClientId = settings.ConsoleClient,
                IdTokenHint = await context.GetTokenAsync(ConsoleAuthentication.Browser, OpenIdConnectParameterNames.IdToken),
                // The one address that is registered at the issuer anyway.
                PostLogoutRedirectUri = CallbackAddress(settings, context.Request),
            }.CreateLogoutRequestUrl();
        }
        catch (Exception e) when (IssuerEvents.IsAway(e, context))
        {
            return null;
        }
    }

    // Only back into the console: "//host" and "/\host" are other sites to a browser.
    private static string Local(string path) =>
        path.Length is > 1 and <= 500 && path[0] == '/' && path[1] is not ('/' or '\\') && !path.Any(char.IsControl) ? path : "/";
}
