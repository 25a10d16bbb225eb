using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

internal static class HostEndpointExtensions
{
    public static void MapHostEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<HostEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<HostConnectionEndpoints>().Map(routes);
    }
}
