using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Maps the endpoints for approvals.</summary>
internal static class ApprovalEndpoints
{
    public static void MapApprovalEndpoints(this IEndpointRouteBuilder routes) => routes.Activate<Inbox>().Map(routes);
}
