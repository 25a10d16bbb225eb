using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Comments;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The endpoints that return the runs of an investigation or a ticket: as a list, as a timeline and as signed evidence.</summary>
internal sealed class InvestigationRecordEndpoints(
    InvestigationRouteResolver resolver, InvestigationRunFinder finder, TimelineWriter timelines, ISessionCommentStore comments,
    EvidenceReportEndpoints evidence, EvidenceReportBuilder reports, EnvironmentAuthorizer environments, TimeProvider time)
{
    private static readonly QueryParameterDoc TicketParameter = new("ticket_id", "The ticket ID", true);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/{id}/evidence", DownloadEvidenceAsync, new RouteDoc("Download signed evidence for the runs of an investigation's ticket")
        {
            ResponseMediaType = "application/zip",
            ResponseHeaders = [EvidenceReportEndpoints.RunCountHeader],
        }).RequireAuthorization(AccessPolicies.ExportEvidence);
        group.MapTypedGet("/{id}/runs", ListRunsAsync, new RouteDoc(
            "List the commands, runbooks and undos of an investigation's ticket, newest first, without steps and without Cavra's own probes")
        {
            QueryParameters = QueryParameterDoc.PagingParameters,
        });
        group.MapGet("/{id}/timeline", GetTimelineAsync, new RouteDoc("Export an investigation's timeline as Markdown, without private content")
        {
            ResponseMediaType = "text/markdown",
        });
        MapTicketRoutes(routes.MapGroup("/api/v1/tickets").RequireAuthorization(AccessPolicies.Read));
    }

    private void MapTicketRoutes(IEndpointRouteBuilder group)
    {
        group.MapGet("/evidence", DownloadEvidenceAsync, new RouteDoc("Download signed evidence for a ticket's runs in all environments")
        {
            ResponseMediaType = "application/zip",
            ResponseHeaders = [EvidenceReportEndpoints.RunCountHeader],
            QueryParameters = [TicketParameter],
        }).RequireAuthorization(AccessPolicies.ExportEvidence);
        group.MapTypedGet("/runs", ListRunsAsync, new RouteDoc(
            "List a ticket's commands, runbooks and undos in all environments, newest first, without steps and without Cavra's own probes")
        {
            QueryParameters = [TicketParameter, .. QueryParameterDoc.PagingParameters],
        });
        group.MapGet("/timeline", GetTimelineAsync, new RouteDoc("Export the timeline of a ticket's runs as Markdown, without private content")
        {
            ResponseMediaType = "text/markdown",
            QueryParameters = [TicketParameter],
        });
    }

    /// <summary>Finds the investigation in the path, or else the ticket in the query.</summary>
    private async Task<TicketRecord?> FindOrWriteProblemAsync(HttpContext context, QueryParameterReader query)
    {
        if (context.Request.RouteValues.ContainsKey("id"))
        {
            if (!await query.ValidateOrWriteProblemAsync()) return null;
            return await resolver.FindOrWriteProblemAsync(context) is { } stored ? TicketRecord.ForInvestigation(stored.Investigation) : null;
        }

        var ticket = query.ReadText("ticket_id");
        if (ticket is null) query.Fail<string>("ticket_id", "is required");
        if (!await query.ValidateOrWriteProblemAsync()) return null;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (environments.IsLimited(actor))
        {
            await environments.WriteOutOfScopeProblemAsync(context, "The record of a whole ticket");
            return null;
        }

        var found = await finder.FindTicketAsync(actor, ticket!, context.RequestAborted);
        if (found is null) await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The ticket has no runs.");
        return found;
    }

    private async Task<ApiResult<Page<SessionView>>> ListRunsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var limit = query.Limit;
        var cursor = query.Cursor;
        if (await FindOrWriteProblemAsync(context, query) is not { } ticket)
            return ApiResult<Page<SessionView>>.ProblemWritten;

        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return await PaginationHelper.ReadPageAsync(context, async () =>
        {
            var filter = await finder.CreateFilterAsync(actor.Tenant, ticket, context.RequestAborted);
            var page = await finder.ListAsync(actor, filter with { Limit = limit, Cursor = cursor }, context.RequestAborted);
            return page with { Items = [.. page.Items.Select(run => run with { Progress = run.Progress?.ToBrief() })] };
        });
    }

    private async Task GetTimelineAsync(HttpContext context)
    {
        if (await FindOrWriteProblemAsync(context, new(context)) is not { } ticket)
            return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var markdown = await timelines.BuildMarkdownAsync(actor, ticket, context.RequestAborted);
        await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "text/markdown; charset=utf-8", Encoding.UTF8.GetBytes(markdown));
    }

    private async Task DownloadEvidenceAsync(HttpContext context)
    {
        if (await FindOrWriteProblemAsync(context, new(context)) is not { } ticket)
            return;

        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var now = time.GetUtcNow();
        var filter = await finder.CreateFilterAsync(actor.Tenant, ticket, context.RequestAborted) with { Until = now };
        if (filter.Ids!.Count > InvestigationRunFinder.MaxRuns)
        {
            var problem = $"has more than {InvestigationRunFinder.MaxRuns:N0} runs, which is too many for one archive; export time ranges instead";
            await ProblemResponseWriter.WriteValidationErrorAsync(context, ticket.Investigation is null ? "ticket_id" : "id", problem);
            return;
        }

        var hidden = await reports.CountHiddenAsync(actor, filter, context.RequestAborted);
        if (ticket.Investigation is not { } investigation)
        {
            await evidence.WriteArchiveResponseAsync(
                context, filter, now, "cavra-evidence.zip", manifest => manifest with { TicketId = ticket.TicketId, HiddenRuns = hidden });
            return;
        }

        var notes = await comments.ListCommentsAsync(
            actor.Tenant, investigation.InvestigationId, RunComment.MaxPerSession, null, context.RequestAborted);
        await evidence.WriteArchiveResponseAsync(
            context, filter, now, $"evidence-{investigation.InvestigationId}.zip",
            manifest => manifest with { Investigation = investigation, Comments = notes.Items, HiddenRuns = hidden });
    }
}
