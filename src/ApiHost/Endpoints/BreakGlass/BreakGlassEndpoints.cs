using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

internal static class BreakGlassEndpoints
{
    public static void MapBreakGlassEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<BreakGlassRoutes>().Map(routes);
}
