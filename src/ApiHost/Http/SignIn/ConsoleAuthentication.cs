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
    public const string Browser = "browser";

    /// <summary>The authentication scheme for the OpenID Connect identity provider.</summary>
    public const string Issuer = "issuer";

    /// <summary>The path that the identity provider redirects to after sign-in and sign-out.</summary>
    public const string Callback = "/auth/callback";

    private const string Place = "/auth";
    private static readonly TimeSpan FlowLasts = TimeSpan.FromMinutes(15);

    /// <summary>Registers cookie authentication and its encryption keys. Also registers OpenID Connect if a client ID is configured.</summary>
    public static IServiceCollection AddConsoleSignIn(this IServiceCollection services, ApiSettings settings)
    {
        // The application name isolates Cavra's cookies from those of other applications. It must be the same on every server.
        services.AddDataProtection().SetApplicationName("cavra");
        services.AddSingleton<IConfigureOptions<KeyManagementOptions>, CookieKeys>();
        services.AddSingleton<BrowserSession>();
        services.AddSingleton<IssuerSignIn>().AddSingleton<IssuerEvents>().AddSingleton<IssuerTokens>();
        var authentication = services.AddAuthentication().AddCookie(Browser, Configure);
        services.AddOptions<CookieAuthenticationOptions>(Browser).Configure<WallClock>((options, clock) => options.TimeProvider = clock.Time);
        if (settings.ConsoleClient is null) return services;
        authentication.AddOpenIdConnect(Issuer, options => Configure(options, settings));
        services.AddOptions<OpenIdConnectOptions>(Issuer).Configure<WallClock>((options, clock) => options.TimeProvider = clock.Time);
        services.AddHttpClient(Issuer).ConfigurePrimaryHttpMessageHandler(IssuerHttp.Handler);
        services.AddOptions<OpenIdConnectOptions>(Issuer).Configure<IHttpMessageHandlerFactory>(
            (options, handlers) => ConfigureBackchannel(options, settings, handlers.CreateHandler(Issuer)));
        return services;
    }

    /// <summary>Maps the <c>/auth</c> endpoints.</summary>
    public static void MapConsoleSignIn(this IEndpointRouteBuilder routes) => routes.Activate<SignInRoutes>().Map(routes);

    /// <summary>
    /// Prevents ASP.NET Core from adding its authentication middleware automatically. The API accepts only bearer tokens, and the
    /// <c>/auth</c> endpoints call the sign-in handlers directly.
    /// </summary>
    public static void UseConsoleSignIn(this IApplicationBuilder app) => app.Properties["__AuthenticationMiddlewareSet"] = true;

    private static void Configure(CookieAuthenticationOptions options)
    {
        // Cookies are not isolated by port, so other servers on this host name can receive this one. It is therefore limited to `/auth`,
        // hidden from scripts and encrypted.
        options.Cookie.Name = "cavra_session";
        options.Cookie.Path = Place;
        options.Cookie.SameSite = SameSiteMode.Strict;
        options.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        options.SlidingExpiration = false;
        options.Events.OnSigningIn = context =>
        {
            // Set `Max-Age` in addition to the expiration time, because the browser's clock might be wrong.
            context.CookieOptions.MaxAge = context.Properties.ExpiresUtc - context.Options.TimeProvider!.GetUtcNow();
            context.CookieOptions.Path = context.Request.PathBase + Place;
            return Task.CompletedTask;
        };
        options.Events.OnSigningOut = context =>
        {
            context.CookieOptions.Path = context.Request.PathBase + Place;
            return Task.CompletedTask;
        };
    }

    private static void Configure(OpenIdConnectOptions options, ApiSettings settings)
    {
        options.Authority = settings.Issuer;
        options.RequireHttpsMetadata = settings.Issuer.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        options.ClientId = settings.ConsoleClient;
        options.ResponseType = OpenIdConnectResponseType.Code;
        // The default mode is a cross-site form post, which would require cookies without `SameSite` protection.
        options.ResponseMode = OpenIdConnectResponseMode.Query;
        options.CallbackPath = Callback;
        options.SignInScheme = Browser;
        options.SaveTokens = true;
        options.EventsType = typeof(IssuerEvents);
        options.MapInboundClaims = false;
        options.RemoteAuthenticationTimeout = FlowLasts;
        options.TokenValidationParameters.ValidIssuer = settings.Issuer;
        options.Scope.Clear();
        options.Scope.Add("openid");
        foreach (var scope in settings.ConsoleScope.Split(' ', StringSplitOptions.RemoveEmptyEntries)) options.Scope.Add(scope);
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
        options.BackchannelTimeout = IssuerHttp.Timeout;
        options.BackchannelHttpHandler = settings.ConsoleSecret is { } secret
            ? new ClientSecretHandler(handler, secret, cancellationToken => options.ConfigurationManager!.GetConfigurationAsync(cancellationToken))
            : handler;
    }
}
