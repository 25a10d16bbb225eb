using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Statistics;

/// <summary>
/// Handles <c>GET /api/v1/runbooks/{id}/statistics</c>, which summarizes a runbook's runs in a single response of limited size.
/// </summary>
internal sealed class RunbookStatisticsEndpoints(
    IRunbookStatisticsReader statistics, IGrainFactory grains, EnvironmentAuthorizer scope, RunAuthorizer runs, TimeProvider time)
{
    private const int DefaultDays = 30;
    private const int MaxDays = 366;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/runbooks/{id}/statistics")
            .RequireAuthorization(AccessPolicies.Read)
            .MapGet("", GetRunbookStatisticsAsync,
                new RouteDoc("Get a runbook's statistics: success rate, durations, and failing or flaky steps")
                {
                    ResponseType = typeof(RunbookStatistics),
                    QueryParameters = [new(
                    "days", $"Number of days to include, from 1 to {MaxDays} (default: {DefaultDays})", Schema: QueryParameterDoc.IntegerSchema)],
                    ErrorCodes = [ApiError.RunbookNotFound],
                });

    private async Task GetRunbookStatisticsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var days = query.GetInteger("days", DefaultDays, 1, MaxDays)!.Value;
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var runbookId = RunbookIds.Normalize(context.Request.RouteValues["id"] as string) ?? "";
        if (await grains.GetGrain<IRunbookCatalog>(tenant.Value).GetRunbookAsync(runbookId, null) is null)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.RunbookNotFound, "The runbook was not found.");
            return;
        }

        var since = time.GetUtcNow() - TimeSpan.FromDays(days);
        var environments = scope.GetReadableEnvironments(AuthenticatedCaller.FromContext(context).Actor);
        var visible = await runs.ListVisibleScopesAsync(AuthenticatedCaller.FromContext(context).Actor, context.RequestAborted);
        var numbers = await statistics.GetStatisticsAsync(tenant, runbookId, since, environments, visible, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, numbers);
    }
}
