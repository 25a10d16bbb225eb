using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

internal static class HostEndpoints
{
    public static void MapHostEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<HostRoutes>().Map(routes);
}
