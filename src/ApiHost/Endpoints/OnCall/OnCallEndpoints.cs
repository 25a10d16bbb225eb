using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

/// <summary>Maps the endpoints for on-call schedules.</summary>
internal static class OnCallEndpoints
{
    public static void MapOnCallEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<OnCallRoute>().Map(routes);
}
