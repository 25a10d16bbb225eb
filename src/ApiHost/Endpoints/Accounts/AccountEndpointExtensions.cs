using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Registers and maps the endpoints for service accounts.</summary>
internal static class AccountEndpointExtensions
{
    public static IServiceCollection AddAccountEndpoints(this IServiceCollection services) => services.AddSingleton<EnvironmentAuthorizer>();

    public static void MapAccountEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<ServiceAccountEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<AccountTokenEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<AccountRequestLogEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<CallerEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<AgentTokenEndpoints>().Map(routes);
    }
}
