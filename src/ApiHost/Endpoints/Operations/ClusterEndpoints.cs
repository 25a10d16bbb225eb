using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>Handles <c>GET /api/v1/cluster</c>, which lists the release and data format of each server and worker.</summary>
internal sealed class ClusterEndpoints(IServerRoster roster)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/cluster", GetStatusAsync)
        .WithSummary("List servers and workers with their releases. Also returns the data format version that all of them support")
        .WithQuery<NoQuery>()
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task<ApiResult<ClusterStatus>> GetStatusAsync(ApiCaller caller, CancellationToken token)
    {
        var members = await roster.ListMembersAsync(token);
        var servers = await roster.ListAsync(token);
        var missing = servers.Where(server => server.IsMissing).Select(server => server.Name).ToImmutableArray();

        // The connections of a lost machine stay open for a long time.
        members = members.RemoveAll(member => member.Kind == "host" && missing.Contains(member.Name));
        return new ClusterStatus(
            FormatLevel.Newest,
            FormatLevel.Newest,
            [.. members.Select(m => m.Tenants.IsEmpty || m.Tenants.Contains(caller.Tenant) ? m : m with { Name = "(another tenant)" })],
            missing.IsEmpty ? null : missing);
    }
}
