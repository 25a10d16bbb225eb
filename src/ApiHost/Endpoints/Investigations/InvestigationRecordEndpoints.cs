using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Comments;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The endpoints that return the runs of an investigation or a ticket: as a list, as a timeline and as signed evidence.</summary>
internal sealed class InvestigationRecordEndpoints(
    InvestigationRouteResolver resolver, InvestigationRunFinder finder, TimelineWriter timelines, ISessionCommentStore comments,
    EvidenceReportEndpoints evidence, EvidenceReportBuilder reports, EnvironmentAuthorizer environments, TimeProvider time)
{
    private const string RunCountDescription = "The number of runs in the archive, if it is known in advance";

    public void Map(IEndpointRouteBuilder routes)
    {
        var investigation = routes.MapGroup("/api/v1/investigations/{id}").RequireAuthorization(AccessPolicies.Read);
        investigation.MapGet("/evidence", async (string id, HttpContext context) =>
                await DownloadEvidenceAsync(await FindInvestigationAsync(id, context), context))
            .WithSummary("Download signed evidence for the runs of an investigation's ticket")
            .ProducesContent("application/zip").WithResponseHeader(ArchiveProgressCounter.RunCountHeader, RunCountDescription, isInteger: true)
            .RequireAuthorization(AccessPolicies.ExportEvidence);
        investigation.MapGet("/runs", async (string id, Query<PageQuery> query, HttpContext context) =>
                await ListRunsAsync(await FindInvestigationAsync(id, context), query.Value, context))
            .WithSummary("List the commands, runbooks and undos of an investigation's ticket, newest first, without steps and without Cavra's own probes");
        investigation.MapGet("/timeline", async (string id, HttpContext context) =>
                await GetTimelineAsync(await FindInvestigationAsync(id, context), context))
            .WithSummary("Export an investigation's timeline as Markdown, without private content")
            .ProducesContent("text/markdown");

        var ticket = routes.MapGroup("/api/v1/tickets").RequireAuthorization(AccessPolicies.Read);
        ticket.MapGet("/evidence", async (Query<TicketQuery> query, HttpContext context) =>
                await DownloadEvidenceAsync(await FindTicketAsync(query.Value.TicketId, context), context))
            .WithSummary("Download signed evidence for a ticket's runs in all environments")
            .ProducesContent("application/zip").WithResponseHeader(ArchiveProgressCounter.RunCountHeader, RunCountDescription, isInteger: true)
            .RequireAuthorization(AccessPolicies.ExportEvidence);
        ticket.MapGet("/runs", async (Query<TicketPageQuery> query, HttpContext context) =>
                await ListRunsAsync(await FindTicketAsync(query.Value.TicketId, context), query.Value, context))
            .WithSummary("List a ticket's commands, runbooks and undos in all environments, newest first, without steps and without Cavra's own probes");
        ticket.MapGet("/timeline", async (Query<TicketQuery> query, HttpContext context) =>
                await GetTimelineAsync(await FindTicketAsync(query.Value.TicketId, context), context))
            .WithSummary("Export the timeline of a ticket's runs as Markdown, without private content")
            .ProducesContent("text/markdown");
    }

    private async Task<EditResult<TicketRecord>> FindInvestigationAsync(string id, HttpContext context)
    {
        var found = await resolver.FindAsync(id, context);
        return found.Item is { } stored ? new(TicketRecord.ForInvestigation(stored.Investigation)) : new(null, found.Refusal);
    }

    private async Task<EditResult<TicketRecord>> FindTicketAsync(string ticket, HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (environments.IsLimited(actor)) return new(null, environments.CreateOutOfScopeRefusal(actor, "The record of a whole ticket"));
        var found = await finder.FindTicketAsync(actor, ticket, context.RequestAborted);
        return found is null ? EditResult<TicketRecord>.FromRefusal(ApiError.NotFound, "The ticket has no runs.") : new(found);
    }

    private async Task<ApiResult<Page<SessionView>>> ListRunsAsync(EditResult<TicketRecord> found, PageQuery query, HttpContext context)
    {
        if (found.Item is not { } ticket) return found.Refusal!;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return await PaginationHelper.ReadPageAsync(async () =>
        {
            var filter = await finder.CreateFilterAsync(actor.Tenant, ticket, context.RequestAborted);
            var page = await finder.ListAsync(actor, filter with { Limit = query.Limit, Cursor = query.Cursor }, context.RequestAborted);
            return page with { Items = [.. page.Items.Select(run => run with { Progress = run.Progress?.ToBrief() })] };
        });
    }

    private async Task<IResult> GetTimelineAsync(EditResult<TicketRecord> found, HttpContext context)
    {
        if (found.Item is not { } ticket) return found.Refusal!.ToResult();
        var markdown = await timelines.BuildMarkdownAsync(AuthenticatedCaller.FromContext(context).Actor, ticket, context.RequestAborted);
        return TypedResults.Text(markdown, "text/markdown; charset=utf-8");
    }

    private async Task DownloadEvidenceAsync(EditResult<TicketRecord> found, HttpContext context)
    {
        if (found.Item is not { } ticket)
        {
            await ProblemResponseWriter.WriteAsync(context, found.Refusal!);
            return;
        }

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
