using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Maps the endpoints for artifacts.</summary>
internal static class ArtifactEndpoints
{
    public static void MapArtifactEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<KeptFileRoutes>().Map(routes);
}
