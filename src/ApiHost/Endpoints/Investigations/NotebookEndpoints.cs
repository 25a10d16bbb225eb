using Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The endpoints for guided mode. <see cref="AdHocCommandEndpoints"/> runs the blocks.</summary>
internal sealed class NotebookEndpoints(InvestigationRouteResolver resolver, NotebookService service)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations/{id}/notebook").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", GetAsync).WithSummary("Get an investigation's Markdown document, split into text blocks and runnable command blocks");
        group.MapPost("", UpdateAsync)
            .WithSummary("Update an investigation's notebook: save placeholder values, set the target hosts, skip a block or reset the shell state")
            .WithRequestExample("""{"values":[{"name":"namespace","value":"shop"}],"hosts":["role=web"]}""")
            .ProducesErrors(ApiError.InvestigationClosed)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private async Task<ApiResult<Notebook>> GetAsync(string id, ApiCaller caller, HttpContext context)
    {
        var found = await resolver.FindAsync(id, context);
        if (found.Item is not { } stored) return found.Refusal!;
        return await service.GetNotebookAsync(caller.Actor, stored, context.RequestAborted);
    }

    private async Task<ApiResult<Notebook>> UpdateAsync(string id, NotebookRequest request, ApiCaller caller, HttpContext context)
    {
        var found = await resolver.FindOpenAsync(id, context);
        if (found.Item is not { } stored) return found.Refusal!;
        return ApiResults.From(await service.UpdateNotebookAsync(caller.ToAuthor(), stored, request.ToChange(), context.RequestAborted));
    }
}
