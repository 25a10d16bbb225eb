using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>Registers and maps the feature flag, cluster status, Orleans dashboard and backout endpoints.</summary>
internal static class OperationsEndpoints
{
    public static IServiceCollection AddOperationsEndpoints(this IServiceCollection services) => services.AddSingleton<DashboardCookie>();

    public static void MapOperationsEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<FlagRoutes>().Map(routes);
        routes.Activate<ClusterRoute>().Map(routes);
        routes.Activate<DashboardRoutes>().Map(routes);
        routes.Activate<Backout>().Map(routes);
    }
}
