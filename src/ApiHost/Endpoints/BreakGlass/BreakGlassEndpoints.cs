using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>Maps the endpoints for break-glass.</summary>
internal static class BreakGlassEndpoints
{
    public static void MapBreakGlassEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<BreakGlassRoutes>().Map(routes);
}
