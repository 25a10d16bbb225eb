using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

internal static class SourceEndpoints
{
    public static void MapSourceEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<SourceRoutes>().Map(routes);
}
