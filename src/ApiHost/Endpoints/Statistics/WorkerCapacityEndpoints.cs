using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>Handles <c>GET /api/v1/worker-history</c>, which returns worker utilization for up to the last 24 hours.</summary>
internal sealed class WorkerCapacityEndpoints(ICapacityHistoryStore history, EnvironmentAuthorizer scope, RunAuthorizer runs, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/worker-history", GetAsync)
        .WithSummary("Get recent worker slot usage and queue length, and each worker's last failure")
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<CapacityHistory>> GetAsync(Query<CapacityQuery> query, ApiCaller caller, HttpContext context)
    {
        var since = time.GetUtcNow() - TimeSpan.FromHours(query.Value.Hours);
        var capacity = await history.GetHistoryAsync(caller.Tenant, since, context.RequestAborted);
        var failures = await scope.FilterByReadableSessionAsync(context, capacity.Failures, f => f.SessionId);
        return capacity with { Failures = await runs.FilterAsync(caller.Actor, failures, f => f.SessionId, context.RequestAborted) };
    }
}

internal sealed record CapacityQuery : IApiRequest
{
    [Range(1, 24), Description("Hours of history to return, from 1 to 24 (default: 24)")]
    public int Hours { get; init; } = 24;
}
