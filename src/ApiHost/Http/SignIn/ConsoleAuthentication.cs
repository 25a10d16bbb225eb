using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Configures the ASP.NET Core cookie and OpenID Connect handlers for console sign-in (docs/adr/0016).</summary>
internal static class ConsoleAuthentication
{
    /// <summary>The authentication scheme for the browser's session cookie.</summary>
    public const string CookieScheme = "browser";

    /// <summary>The authentication scheme for the OpenID Connect identity provider.</summary>
    public const string OidcScheme = "issuer";

    /// <summary>The path that the identity provider redirects to after sign-in and sign-out.</summary>
    public const string CallbackPath = "/auth/callback";

    private const string CookiePath = "/auth";
    private static readonly TimeSpan SignInTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Registers cookie authentication and its encryption keys. Also registers OpenID Connect if a client ID is configured.</summary>
    public static IServiceCollection AddConsoleSignIn(this IServiceCollection services, ApiSettings settings)
    {
        // The application name isolates Cavra's cookies from those of other applications. It must be the same on every server.
        services.AddDataProtection().SetApplicationName("cavra");
        services.AddSingleton<IConfigureOptions<KeyManagementOptions>, CookieKeyRepository>();
        services.AddSingleton<BrowserSessionManager>();
        services.AddSingleton<OidcSignInService>().AddSingleton<IssuerEvents>().AddSingleton<OidcTokenRefresher>();
        var authentication = services.AddAuthentication().AddCookie(CookieScheme, ConfigureCookie);
        services.AddOptions<CookieAuthenticationOptions>(CookieScheme).Configure<WallClock>((options, clock) => options.TimeProvider = clock.Time);
        if (settings.ConsoleClientId is null) return services;
        authentication.AddOpenIdConnect(OidcScheme, options => ConfigureOpenIdConnect(options, settings));
        services.AddOptions<OpenIdConnectOptions>(OidcScheme).Configure<WallClock>((options, clock) => options.TimeProvider = clock.Time);
        services.AddHttpClient(OidcScheme).ConfigurePrimaryHttpMessageHandler(() => IssuerHttpDefaults.CreateHandler(settings.IssuerCaPem));
        services.AddOptions<OpenIdConnectOptions>(OidcScheme).Configure<IHttpMessageHandlerFactory>(
            (options, handlers) => ConfigureBackchannel(options, settings, handlers.CreateHandler(OidcScheme)));
        return services;
    }

    /// <summary>Maps the <c>/auth</c> endpoints.</summary>
    public static void MapConsoleSignIn(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<SignInEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<CliLoginEndpoints>().Map(routes);
    }

    /// <summary>
    /// Prevents ASP.NET Core from adding its authentication middleware automatically. The API accepts only bearer tokens, and the
    /// <c>/auth</c> endpoints call the sign-in handlers directly.
    /// </summary>
    public static void UseConsoleSignIn(this IApplicationBuilder app) => app.Properties["__AuthenticationMiddlewareSet"] = true;

    private static void ConfigureCookie(CookieAuthenticationOptions options)
    {
        // Cookies are not isolated by port, so other servers on this host name can receive this one. It is therefore limited to `/auth`,
        // hidden from scripts and encrypted.
        options.Cookie.Name = "cavra_session";
        options.Cookie.Path = CookiePath;
        options.Cookie.SameSite = SameSiteMode.Strict;
        options.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        options.SlidingExpiration = false;
        options.Events.OnSigningIn = context =>
        {
            // Set `Max-Age` in addition to the expiration time, because the browser's clock might be wrong.
            context.CookieOptions.MaxAge = context.Properties.ExpiresUtc - context.Options.TimeProvider!.GetUtcNow();
            context.CookieOptions.Path = context.Request.PathBase + CookiePath;
            return Task.CompletedTask;
        };
        options.Events.OnSigningOut = context =>
        {
            context.CookieOptions.Path = context.Request.PathBase + CookiePath;
            return Task.CompletedTask;
        };
    }

    private static void ConfigureOpenIdConnect(OpenIdConnectOptions options, ApiSettings settings)
    {
        options.Authority = settings.Issuer;
        options.RequireHttpsMetadata = settings.Issuer.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        options.ClientId = settings.ConsoleClientId;
        options.ResponseType = OpenIdConnectResponseType.Code;
        // The default mode is a cross-site form post, which would require cookies without `SameSite` protection.
        options.ResponseMode = OpenIdConnectResponseMode.Query;
        options.CallbackPath = CallbackPath;
        options.SignInScheme = CookieScheme;
        options.SaveTokens = true;
        options.EventsType = typeof(IssuerEvents);
        options.MapInboundClaims = false;
        options.RemoteAuthenticationTimeout = SignInTimeout;
        options.TokenValidationParameters.ValidIssuer = settings.Issuer;
        options.Scope.Clear();
        options.Scope.Add("openid");
        foreach (var scope in IssuerScopes.GetConsoleScope(settings).Split(' ', StringSplitOptions.RemoveEmptyEntries)) options.Scope.Add(scope);
        // Google issues a refresh token only with this parameter, and only when it asks for consent. Other providers ignore the parameter.
        options.AdditionalAuthorizationParameters["access_type"] = "offline";
        if (IssuerScopes.IsGoogle(settings)) options.Prompt = OpenIdConnectPrompt.Consent;
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
        {
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        }

        options.CorrelationCookie.Name = "cavra_flow_";
        options.NonceCookie.Name = "cavra_nonce_";
    }

    private static void ConfigureBackchannel(OpenIdConnectOptions options, ApiSettings settings, HttpMessageHandler handler)
    {
        options.BackchannelTimeout = IssuerHttpDefaults.RequestTimeout;
        options.BackchannelHttpHandler = settings.ConsoleSecretFile is { } secret
            ? new ClientSecretHandler(handler, secret, cancellationToken => options.ConfigurationManager!.GetConfigurationAsync(cancellationToken))
            : handler;
    }
}
