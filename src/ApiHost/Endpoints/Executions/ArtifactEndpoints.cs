using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

internal static class ArtifactEndpoints
{
    public static void MapArtifactEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<KeptFileRoutes>().Map(routes);
}
