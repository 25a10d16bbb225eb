using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Investigations;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// Handles <c>GET /api/v1/investigations/{id}/draft</c>, which turns an investigation's commands into a draft Markdown runbook for a user
/// to complete.
/// </summary>
internal sealed class RunbookDraftEndpoints(InvestigationRouteResolver resolver, RunbookDraftWriter writer)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/investigations/{id}/draft", GetDraftAsync)
        .WithSummary($"Generate a draft Markdown runbook from up to {RunbookDraftWriter.MaxCommands} of the most recent successful commands")
        .ProducesContent("text/markdown")
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<IResult> GetDraftAsync(string id, ApiCaller caller, HttpContext context)
    {
        var found = await resolver.FindAsync(id, context);
        if (found.Item is not { } stored) return found.Refusal!.ToResult();
        return TypedResults.Text(await writer.BuildMarkdownDraftAsync(caller.Actor, stored, context.RequestAborted), "text/markdown; charset=utf-8");
    }
}
