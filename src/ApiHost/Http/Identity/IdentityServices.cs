using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Silo.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Registers authentication, rate limiting and authorization for the API.</summary>
internal static class IdentityServices
{
    public static IServiceCollection AddAccessControl(this IServiceCollection services, ApiSettings settings)
    {
        services.AddHttpClient(nameof(KeyRing), KeyRing.ConfigureClient);
        services.AddTokenValidation(settings);
        services.AddSingleton(s => new RequestBudgets(s.GetRequiredService<TimeProvider>(), settings.RateLimit, settings.RateBurst));
        services.AddSingleton<EdgeAudit>().AddHostedService(s => s.GetRequiredService<EdgeAudit>());
        services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, TokenAuthenticationHandler>(TokenAuthenticationHandler.SchemeName, null);
        services.AddAuthorizationBuilder().SetFallbackPolicy(AccessPolicies.Fallback).SetDefaultPolicy(AccessPolicies.Fallback);
        services.AddSingleton<IAuthorizationHandler, AccessAuthorizationHandler>();
        return services.AddSingleton<IAuthorizationMiddlewareResultHandler, AuthorizationResultHandler>();
    }

    /// <summary>Checks the port, the token, the rate limit and the endpoint's policy, in that order. Call this after routing.</summary>
    public static IApplicationBuilder UseAccessControl(this IApplicationBuilder app) => app
        .UseMiddleware<PortFilterMiddleware>()
        .UseMiddleware<RateLimitMiddleware>()
        .UseMiddleware<AgentAuditMiddleware>()
        .UseAuthorization();

    // Validate tokens against the wall clock, which issuers use to set expiry times. Deadlines use the monotonic clock instead.
    private static void AddTokenValidation(this IServiceCollection services, ApiSettings settings) => services
        .AddSingleton(s => new KeyRing(
            settings.Jwks ?? settings.Data.Jwks, s.CreateHttpClient(nameof(KeyRing)), GetWallClock(s), s.GetRequiredService<ILogger<KeyRing>>()))
        .AddSingleton(s => new TokenClaims(settings.Issuer, settings.Audiences, settings.Claims, GetWallClock(s), settings.AgentClients))
        .AddSingleton<TokenReader>()
        .AddSingleton<AccountTokens>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<TokenValidator>(s, GetWallClock(s)));

    private static TimeProvider GetWallClock(IServiceProvider services) => services.GetRequiredService<WallClock>().Time;
}
