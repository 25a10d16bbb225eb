using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

internal static class RunbookSourceEndpointExtensions
{
    public static void MapSourceEndpoints(this IEndpointRouteBuilder routes) => routes.GetOrCreateEndpoints<RunbookSourceEndpoints>().Map(routes);
}
