using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.OnCall;

internal static class OnCallEndpointExtensions
{
    public static void MapOnCallEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<OnCallEndpoints>().Map(routes);
}
