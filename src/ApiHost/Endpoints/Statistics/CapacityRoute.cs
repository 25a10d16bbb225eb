using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>Handles <c>GET /api/v1/worker-history</c>, which returns worker utilization for up to the last 24 hours.</summary>
internal sealed class CapacityRoute(ICapacityHistory history, EnvironmentScope scope, TimeProvider time)
{
    private const int Day = 24;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/worker-history")
            .RequireAuthorization(AccessPolicies.Read)
            .Get("", Handle, new RouteDoc("Get recent worker slot usage and queue length, and each worker's last failure")
            {
                Answer = typeof(CapacityHistory),
                Query = [new("hours", $"Hours of history to return, from 1 to {Day} (default: {Day})", Schema: Field.Integer)],
            });

    private async Task Handle(HttpContext context)
    {
        var query = new Query(context);
        var hours = query.Number("hours", Day, 1, Day)!.Value;
        if (!await query.IsGood()) return;
        var since = time.GetUtcNow() - TimeSpan.FromHours(hours);
        var found = await history.Read(Caller.Of(context).Actor.Tenant, since, context.RequestAborted);
        var failures = await scope.FilterByRunAsync(context, found.Failures, f => f.SessionId);
        await Answer.Json(context, StatusCodes.Status200OK, found with { Failures = failures });
    }
}
