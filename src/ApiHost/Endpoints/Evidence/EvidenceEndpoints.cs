using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

internal static class EvidenceEndpoints
{
    public static IServiceCollection AddEvidenceEndpoints(this IServiceCollection services) => services
        .AddSingleton<EvidenceBundle>()
        .AddSingleton<EvidenceReport>();

    public static void MapEvidenceEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<EvidenceRoutes>().Map(routes);
        routes.Activate<ChainRoute>().Map(routes);
        routes.Activate<EvidenceReport>().Map(routes);
        routes.Activate<KeyRoutes>().Map(routes);
    }
}
