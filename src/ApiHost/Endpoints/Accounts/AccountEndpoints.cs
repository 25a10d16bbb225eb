using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Registers and maps the endpoints for service accounts.</summary>
internal static class AccountEndpoints
{
    public static IServiceCollection AddAccountEndpoints(this IServiceCollection services) => services
        .AddSingleton<AccountTokenRoutes>()
        .AddSingleton<EnvironmentScope>();

    public static void MapAccountEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<AccountRoutes>().Map(routes);
}
