using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// Handles <c>GET /api/v1/investigations/{id}/draft</c>, which turns an investigation's commands into a draft Markdown runbook for a user
/// to complete.
/// </summary>
internal sealed class RunbookDraftEndpoints(InvestigationRouteResolver resolver, RunbookDraftWriter writer)
{
    public void Map(IEndpointRouteBuilder routes) => routes
        .MapGroup("/api/v1/investigations/{id}/draft")
        .RequireAuthorization(AccessPolicies.Read)
        .MapGet("", GetRunbookDraftAsync, new RouteDoc(
            $"Generate a draft Markdown runbook from up to {RunbookDraftWriter.MaxCommands} of the most recent successful commands")
        {
            ResponseMediaType = "text/markdown",
        });

    private async Task GetRunbookDraftAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is not { } stored)
            return;
        var markdown = await writer.BuildMarkdownDraftAsync(AuthenticatedCaller.FromContext(context).Actor, stored, context.RequestAborted);
        await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "text/markdown; charset=utf-8", Encoding.UTF8.GetBytes(markdown));
    }
}
