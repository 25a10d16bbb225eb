using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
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
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/runbooks/{id}/statistics", GetAsync)
        .WithSummary("Get a runbook's statistics: success rate, durations, and failing or flaky steps")
        .ProducesErrors(ApiError.RunbookNotFound)
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<RunbookStatistics>> GetAsync(string id, Query<StatisticsQuery> query, ApiCaller caller, CancellationToken token)
    {
        var runbookId = RunbookIds.Normalize(id);
        if (await grains.GetGrain<IRunbookCatalog>(caller.Tenant.Value).GetRunbookAsync(runbookId, null) is null)
            return Refusal.Create(ApiError.RunbookNotFound, "The runbook was not found.");
        var since = time.GetUtcNow() - TimeSpan.FromDays(query.Value.Days);
        var visible = await runs.ListVisibleScopesAsync(caller.Actor, token);
        return await statistics.GetStatisticsAsync(caller.Tenant, runbookId, since, scope.GetReadableEnvironments(caller.Actor), visible, token);
    }
}

internal sealed record StatisticsQuery : IApiRequest
{
    [Range(1, 366), Description("Number of days to include, from 1 to 366 (default: 30)")]
    public int Days { get; init; } = 30;
}
