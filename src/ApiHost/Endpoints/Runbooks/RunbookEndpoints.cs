using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

internal static class RunbookEndpoints
{
    public static void MapRunbookEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.Activate<RunbookRoutes>().Map(routes);
        routes.Activate<ProposalRoutes>().Map(routes);
    }
}
