using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

internal sealed record SqlResultQuery : IApiRequest
{
    [Range(1, SavedObject.MaxPerRun), Description("The page's number (default: 1)")]
    public int Page { get; init; } = 1;

    [Description("Whether to get the result of the step's rollback")]
    public bool Rollback { get; init; }
}

/// <summary>The only endpoint that returns values from a database.</summary>
internal sealed class SqlResultEndpoints(
    RequestSessionResolver sessions, SqlResultService results, PreviewRowAuthorizer previews, IRegistryDirectory<InventoryDatabase> databases)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/executions/{id}/steps/{step}/result", GetPageAsync)
        .WithSummary("Get the rows and messages that a database returned to a step. Only the database's groups, the run's approvers and auditors can")
        .ProducesErrors(ApiError.DatabaseForbidden, ApiError.NoResult, ApiError.NoSuchStep, ApiError.SessionArchived)
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<SqlResultPage>> GetPageAsync(Query<SqlResultQuery> query, ApiCaller caller, HttpContext context)
    {
        var foundStep = await sessions.FindStepAsync(context);
        if (foundStep.Body is not { } step) return foundStep.Refusal!;
        var foundRun = await sessions.FindViewAsync(context, isBrief: true);
        if (foundRun.Body is not { } run) return foundRun.Refusal!;
        var page = query.Value.Page;
        var result = await results.ReadPageAsync(
            databases, caller.ToAuthor(), run.SessionId, step, page, query.Value.Rollback, run.Grant, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        if (result.Item is not { } rows) return result.Refusal!;
        if (await previews.CanSeeRowsAsync(caller.Actor, run, step, context.RequestAborted)) return rows;
        if (page > 1) return Refusal.Create(ApiError.DatabaseForbidden, PreviewRowAuthorizer.Notice);
        return PreviewRowAuthorizer.WithholdRows(rows);
    }
}
