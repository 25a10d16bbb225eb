using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

internal static class OnCallEndpoints
{
    public static void MapOnCallEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<OnCallRoute>().Map(routes);
}
