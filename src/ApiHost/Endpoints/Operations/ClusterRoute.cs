using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>
/// Handles <c>GET /api/v1/cluster</c>, which lists the release of each server and worker and the format level that all of them support.
/// </summary>
internal sealed class ClusterRoute(IClusterFormat format)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/cluster")
            .RequireAuthorization(AccessPolicies.Admin)
            .Get("", Handle,
                new RouteDoc("List servers and workers with their releases. Also returns the data format version that all of them support")
            {
                Answer = typeof(ClusterStatus),
            });

    private async Task Handle(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        var members = await format.Members(context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, new ClusterStatus(
            format.Level,
            FormatLevel.Newest,
            [.. members.Select(m => m.Tenants.IsEmpty || m.Tenants.Contains(tenant) ? m : m with { Name = "(another tenant)" })]));
    }
}
