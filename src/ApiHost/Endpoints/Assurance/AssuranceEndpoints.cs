using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

internal static class AssuranceEndpoints
{
    public static IServiceCollection AddAssuranceEndpoints(this IServiceCollection services) => services.AddSingleton<AssuranceEdge>();

    public static void MapAssuranceEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<DrillRoutes>().Map(routes);
        routes.Activate<AuditDeliveryRoutes>().Map(routes);
        routes.Activate<WorkerHealthRoutes>().Map(routes);
        routes.Activate<HandoffRoutes>().Map(routes);
        SaasRoutes.Map(routes);
    }
}
