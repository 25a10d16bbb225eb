using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>Handles <c>GET /api/v1/cluster</c>, which lists the release and data format of each server and worker.</summary>
internal sealed class ClusterEndpoints(IServerRoster roster)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/cluster")
            .RequireAuthorization(AccessPolicies.Admin)
            .MapGet("", GetClusterStatusAsync,
                new RouteDoc("List servers and workers with their releases. Also returns the data format version that all of them support")
                {
                    ResponseType = typeof(ClusterStatus),
                });

    private async Task GetClusterStatusAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var members = await roster.ListMembersAsync(context.RequestAborted);
        var servers = await roster.ListAsync(context.RequestAborted);
        var missing = servers.Where(server => server.IsMissing).Select(server => server.Name).ToImmutableArray();

        // The connections of a lost machine stay open for a long time.
        members = members.RemoveAll(member => member.Kind == "host" && missing.Contains(member.Name));
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new ClusterStatus(
            FormatLevel.Newest,
            FormatLevel.Newest,
            [.. members.Select(m => m.Tenants.IsEmpty || m.Tenants.Contains(tenant) ? m : m with { Name = "(another tenant)" })],
            missing.IsEmpty ? null : missing));
    }
}
