using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

internal static class RunbookEndpointExtensions
{
    public static void MapRunbookEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<RunbookEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RunbookAuthoringEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<RunbookLifecycleEndpoints>().Map(routes);
    }
}
