using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The endpoint for the lists that a step's preview made on its hosts.</summary>
internal sealed class MatchListEndpoints(RequestSessionResolver sessions, MatchListService lists)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapTypedGet("/api/v1/executions/{id}/steps/{step}/matches", GetAsync, new RouteDoc(
            "List the files, processes or packages of a preview. Before the approval, only approvers can see a list that needed privileges")
        {
            QueryParameters =
            [
                new("host", "The host (default: the first 20)"),
                new("page", "The page of the host's entries, from 1 (default: 0, a sample)", Schema: QueryParameterDoc.IntegerSchema),
            ],
            ErrorCodes = [ApiError.NoResult, ApiError.NoSuchStep, ApiError.SessionArchived],
        }).RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<StepMatches>> GetAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var host = query.ReadText("host");
        var page = (int)(query.GetInteger("page", null, 0, MatchPage.MaxPage) ?? 0);
        if (page > 0 && host is null)
            query.Fail("page", "needs a host");
        if (!await query.ValidateOrWriteProblemAsync() || await RequestSessionResolver.GetPositionOrWriteNotFoundAsync(context) is not { } position
            || await sessions.GetStepOrWriteProblemAsync(context, position) is not { } step
            || await sessions.GetViewOrWriteNotFoundAsync(context) is not { } run)
            return ApiResult<StepMatches>.ProblemWritten;
        var result = await lists.ReadAsync(NamedResourceHelper.GetAuthor(context), run, step, host, page, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        return new() { Body = result.Item, Refusal = result.Refusal };
    }
}
