using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

internal static class AssuranceEndpointExtensions
{
    public static IServiceCollection AddAssuranceEndpoints(this IServiceCollection services) => services.AddSingleton<AssuranceRequestHandler>();

    public static void MapAssuranceEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<DrillEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<AuditDeliveryEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RetryWorkerHealthEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<HandoffEndpoints>().Map(routes);
        SaasContractEndpoints.Map(routes);
    }
}
