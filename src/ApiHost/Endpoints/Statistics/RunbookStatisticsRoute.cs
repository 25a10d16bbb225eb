using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>
/// Handles <c>GET /api/v1/runbooks/{id}/statistics</c>, which summarizes a runbook's runs in a single response of limited size.
/// </summary>
internal sealed class RunbookStatisticsRoute(IRunbookStatistics statistics, IGrainFactory grains, EnvironmentScope scope, TimeProvider time)
{
    private const int DefaultDays = 30;
    private const int MaxDays = 366;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/runbooks/{id}/statistics")
            .RequireAuthorization(AccessPolicies.Read)
            .Get("", Handle, new RouteDoc("Get a runbook's statistics: success rate, durations, and failing or inconsistent steps")
            {
                Answer = typeof(RunbookStatistics),
                Query = [new("days", $"Number of days to include, from 1 to {MaxDays} (default: {DefaultDays})", Schema: Field.Integer)],
                Codes = [ApiError.RunbookNotFound],
            });

    private async Task Handle(HttpContext context)
    {
        var query = new Query(context);
        var days = query.Number("days", DefaultDays, 1, MaxDays)!.Value;
        if (!await query.IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        var id = context.Request.RouteValues["id"] as string ?? "";
        if (await grains.GetGrain<IRunbookCatalog>(tenant.Value).Get(id, null) is null)
        {
            await ProblemAnswer.Write(context, ApiError.RunbookNotFound, "The runbook was not found.");
            return;
        }

        var since = time.GetUtcNow() - TimeSpan.FromDays(days);
        var environments = scope.GetEnvironments(Caller.Of(context).Actor);
        await Answer.Json(context, StatusCodes.Status200OK, await statistics.Read(tenant, id, since, environments, context.RequestAborted));
    }
}
