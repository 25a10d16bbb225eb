using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Comments;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The endpoints that return an investigation's runs: as a list, as a timeline and as signed evidence.</summary>
internal sealed class InvestigationRecordEndpoints(
    InvestigationRouteResolver resolver, InvestigationRunFinder finder, TimelineWriter timelines, ISessionCommentStore comments,
    EvidenceReportEndpoints evidence, EvidenceReportBuilder reports, TimeProvider time)
{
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
    }

    private async Task<ApiResult<Page<SessionView>>> ListRunsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var limit = query.Limit;
        var cursor = query.Cursor;
        if (!await query.ValidateOrWriteProblemAsync() || await resolver.FindOrWriteProblemAsync(context) is not { } stored)
            return ApiResult<Page<SessionView>>.ProblemWritten;

        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return await PaginationHelper.ReadPageAsync(context, async () =>
        {
            var filter = await finder.CreateFilterAsync(actor.Tenant, stored.Investigation, context.RequestAborted);
            var page = await finder.ListAsync(actor, filter with { Limit = limit, Cursor = cursor }, context.RequestAborted);
            return page with { Items = [.. page.Items.Select(run => run with { Progress = run.Progress?.ToBrief() })] };
        });
    }

    private async Task GetTimelineAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is not { } stored)
            return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var markdown = await timelines.BuildMarkdownAsync(actor, stored.Investigation, context.RequestAborted);
        await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "text/markdown; charset=utf-8", Encoding.UTF8.GetBytes(markdown));
    }

    private async Task DownloadEvidenceAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is not { Investigation: var investigation })
            return;

        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var now = time.GetUtcNow();
        var filter = await finder.CreateFilterAsync(actor.Tenant, investigation, context.RequestAborted) with { Until = now };
        if (filter.Ids!.Count > InvestigationRunFinder.MaxRuns)
        {
            var problem = $"has more than {InvestigationRunFinder.MaxRuns:N0} runs, which is too many for one archive; export time ranges instead";
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "id", problem);
            return;
        }

        var hidden = await reports.CountHiddenAsync(actor, filter, context.RequestAborted);
        var notes = await comments.ListCommentsAsync(
            actor.Tenant, investigation.InvestigationId, RunComment.MaxPerSession, null, context.RequestAborted);
        await evidence.WriteArchiveResponseAsync(
            context, filter, now, $"evidence-{investigation.InvestigationId}.zip",
            manifest => manifest with { Investigation = investigation, Comments = notes.Items, HiddenRuns = hidden });
    }
}
