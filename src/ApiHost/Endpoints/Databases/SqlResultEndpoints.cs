using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

/// <summary>The only endpoint that returns values from a database.</summary>
internal sealed class SqlResultEndpoints(
    RequestSessionResolver sessions, SqlResultService results, PreviewRowAuthorizer previews, IRegistryDirectory<InventoryDatabase> databases)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapTypedGet("/api/v1/executions/{id}/steps/{step}/result", GetPageAsync, new RouteDoc(
            "Get the rows and messages that a database returned to a step. Only the database's groups, the run's approvers and auditors can")
        {
            QueryParameters =
            [
                new("page", "The page's number (default: 1)", Schema: QueryParameterDoc.IntegerSchema),
                new("rollback", "Whether to get the result of the step's rollback", Schema: QueryParameterDoc.BooleanSchema),
            ],
            ErrorCodes = [ApiError.DatabaseForbidden, ApiError.NoResult, ApiError.NoSuchStep, ApiError.SessionArchived],
        }).RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<SqlResultPage>> GetPageAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var page = (int)(query.GetInteger("page", null, 1, SavedObject.MaxPerRun) ?? 1);
        var isRollback = query.GetBoolean("rollback");
        if (!await query.ValidateOrWriteProblemAsync() || await RequestSessionResolver.GetPositionOrWriteNotFoundAsync(context) is not { } position
            || await sessions.GetStepOrWriteProblemAsync(context, position) is not { } step
            || await sessions.GetBriefViewOrWriteNotFoundAsync(context) is not { } run)
            return ApiResult<SqlResultPage>.ProblemWritten;
        var reader = NamedResourceHelper.GetAuthor(context);
        var result = await results.ReadPageAsync(databases, reader, position.Session, step, page, isRollback, run.Grant, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        if (result.Item is null || await previews.CanSeeRowsAsync(reader.Actor, run, step, context.RequestAborted))
            return new() { Body = result.Item, Refusal = result.Refusal };
        return page == 1
            ? new() { Body = PreviewRowAuthorizer.WithholdRows(result.Item) }
            : new() { Refusal = Refusal.Create(ApiError.DatabaseForbidden, PreviewRowAuthorizer.Notice) };
    }
}
