using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>Handles <c>GET /api/v1/worker-history</c>, which returns worker utilization for up to the last 24 hours.</summary>
internal sealed class WorkerCapacityEndpoints(ICapacityHistoryStore history, EnvironmentAuthorizer scope, RunAuthorizer runs, TimeProvider time)
{
    private const int MaxHours = 24;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/worker-history")
            .RequireAuthorization(AccessPolicies.Read)
            .MapGet("", GetCapacityHistoryAsync, new RouteDoc("Get recent worker slot usage and queue length, and each worker's last failure")
            {
                ResponseType = typeof(CapacityHistory),
                QueryParameters = [new(
                    "hours", $"Hours of history to return, from 1 to {MaxHours} (default: {MaxHours})", Schema: QueryParameterDoc.IntegerSchema)],
            });

    private async Task GetCapacityHistoryAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var hours = query.GetInteger("hours", MaxHours, 1, MaxHours)!.Value;
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var since = time.GetUtcNow() - TimeSpan.FromHours(hours);
        var capacity = await history.GetHistoryAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, since, context.RequestAborted);
        var failures = await scope.FilterByReadableSessionAsync(context, capacity.Failures, f => f.SessionId);
        failures = await runs.FilterAsync(AuthenticatedCaller.FromContext(context).Actor, failures, f => f.SessionId, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, capacity with { Failures = failures });
    }
}
