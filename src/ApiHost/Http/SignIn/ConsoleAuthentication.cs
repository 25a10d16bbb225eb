using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.Clock;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>The framework's own handlers, as the console's sign-in uses them (docs/adr/0016).</summary>
internal static class ConsoleAuthentication
{
    /// <summary>The scheme of the cookie that a browser keeps.</summary>
    public const string Browser = "browser";

    /// <summary>The scheme of the issuer where people sign in.</summary>
    public const string Issuer = "issuer";

    /// <summary>Where the issuer sends people back to, after signing in and after signing out.</summary>
    public const string Callback = "/auth/callback";

    private const string Place = "/auth";
    private static readonly TimeSpan FlowLasts = TimeSpan.FromMinutes(15);

    /// <summary>Adds cookie, its keys and, with a client id, the issuer.</summary>
    public static IServiceCollection AddConsoleSignIn(this IServiceCollection services, ApiSettings settings)
    {
        // The name keeps other programs' cookies apart from ours, and is the same at every host.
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
    /// Keeps the framework from authenticating every request: the API takes bearer tokens only, and <c>/auth</c> asks the handlers by itself.
    /// </summary>
    public static void UseConsoleSignIn(this IApplicationBuilder app) => app.Properties["__AuthenticationMiddlewareSet"] = true;

    private static void Configure(CookieAuthenticationOptions options)
    {
        // Cookies know no ports and no paths' owners: sent to /auth alone, readable by no script, sealed for other servers on this name.
        options.Cookie.Name = "cavra_session";
        options.Cookie.Path = Place;
        options.Cookie.SameSite = SameSiteMode.Strict;
        options.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        options.SlidingExpiration = false;
        options.Events.OnSigningIn = context =>
        {
            // A length and not only a moment: the browser's clock may be another.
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
        // The default is a form that another site posts, which needs cookies without SameSite.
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
