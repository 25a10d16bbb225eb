using Cavra.Actors.ApiHost.Http;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

internal static class ApprovalEndpointExtensions
{
    public static void MapApprovalEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.GetOrCreateEndpoints<ApprovalEndpoints>().Map(routes);
        routes.GetOrCreateEndpoints<GrantEndpoints>().Map(routes);
    }
}
