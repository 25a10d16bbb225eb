using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// Handles <c>GET /api/v1/investigations/{id}/draft</c>, which turns an investigation's commands into a draft Markdown runbook for a user
/// to complete.
/// </summary>
internal sealed class DraftRoute(OwnInvestigation own, RunbookDraftWriter writer)
{
    public void Map(IEndpointRouteBuilder routes) => routes
        .MapGroup("/api/v1/investigations/{id}/draft")
        .RequireAuthorization(AccessPolicies.Read)
        .Get("", Handle, new RouteDoc(
            $"Generate a draft Markdown runbook from up to {RunbookDraftWriter.MaxCommands} of the most recent successful commands")
        {
            AnswerType = "text/markdown",
        });

    private async Task Handle(HttpContext context)
    {
        if (await own.Find(context) is not { Investigation: var investigation }) return;
        var page = await writer.WriteAsync(Caller.Of(context).Actor, investigation, context.RequestAborted);
        await Answer.Bytes(context, StatusCodes.Status200OK, "text/markdown; charset=utf-8", Encoding.UTF8.GetBytes(page));
    }
}
