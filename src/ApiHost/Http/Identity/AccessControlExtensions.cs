using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Operations;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Registers authentication, rate limiting and authorization for the API.</summary>
internal static class AccessControlExtensions
{
    public static IServiceCollection AddAccessControl(this IServiceCollection services, ApiSettings settings)
    {
        services.AddHttpClient(nameof(JwksKeyCache), JwksKeyCache.ConfigureHttpClient)
            .UseSocketsHttpHandler((handler, _) => handler.SslOptions = CertificateChainValidator.CreateAdditionalOptions(settings.IssuerCaPem));
        services.AddTokenValidation(settings);
        services.AddSingleton<RootKey>().AddSingleton<EmergencyLoginIssuer>();
        services.AddSingleton(s => new RequestRateLimiterCache(s.GetRequiredService<TimeProvider>(), settings.RateLimit, settings.RateBurst));
        services.AddSingleton<DeniedRequestAuditor>().AddHostedService(s => s.GetRequiredService<DeniedRequestAuditor>());
        // An installation that began with development tokens does not count their tenant as its first.
        services.AddSingleton(s => new AdminTenantAuthorizer(
            s.GetRequiredService<IAdminTenantStore>(), settings.AdminTenant, [.. DevelopmentFileWriter.Users.Select(u => $"{u.Tenant}/{u.Name}")]));
        services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, TokenAuthenticationHandler>(TokenAuthenticationHandler.SchemeName, null);
        services.AddAuthorizationBuilder().SetFallbackPolicy(AccessPolicies.Fallback).SetDefaultPolicy(AccessPolicies.Fallback);
        services.AddSingleton<IAuthorizationHandler, AccessAuthorizationHandler>();
        return services.AddSingleton<IAuthorizationMiddlewareResultHandler, AuthorizationResultHandler>();
    }

    /// <summary>Checks the port, the token, the rate limit and the endpoint's policy, in that order. Call this after routing.</summary>
    public static IApplicationBuilder UseAccessControl(this IApplicationBuilder app) => app
        .UseMiddleware<PortFilterMiddleware>()
        .UseMiddleware<RateLimitMiddleware>()
        .UseMiddleware<AiAgentAuditMiddleware>()
        .UseAuthorization();

    // Validate tokens against the wall clock, which issuers use to set expiry times. Deadlines use the monotonic clock instead.
    private static void AddTokenValidation(this IServiceCollection services, ApiSettings settings) => services
        .AddSingleton(s => new JwksKeyCache(
            settings.Jwks ?? settings.Data.JwksFile, s.GetRequiredService<IHttpClientFactory>().CreateClient(nameof(JwksKeyCache)),
            GetWallClock(s), s.GetRequiredService<ILogger<JwksKeyCache>>())
        { GetStore = s.GetRequiredService<IProviderKeyStore> })
        .AddSingleton(s => new TokenClaimsValidator(settings.Issuer, settings.Audiences, settings.Claims, GetWallClock(s), settings.AiAgentClientIds)
        {
            PersonClientIds = settings.AreUnlistedClientsAiAgents
                ? [settings.ConsoleClientId, settings.CliLogin?.ClientId, .. settings.PersonClientIds]
                : null,
        })
        .AddSingleton<NamedAdminResolver>()
        .AddSingleton<EntraSubjectResolver>()
        .AddSingleton<ProviderLinkResolver>()
        .AddSingleton<JwtVerifier>()
        .AddSingleton<AccountTokenValidator>()
        .AddSingleton<EmergencyTokenValidator>()
        .AddSingleton<AgentTokenValidator>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<TokenValidator>(s, GetWallClock(s)));

    private static TimeProvider GetWallClock(IServiceProvider services) => services.GetRequiredService<WallClock>().Time;
}
