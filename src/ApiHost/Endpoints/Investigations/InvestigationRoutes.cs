using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Comments;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// The endpoints that open, read and close investigations. <see cref="CommandRoutes"/> handles the commands in an investigation.
/// </summary>
internal sealed class InvestigationRoutes(
    IInvestigations investigations,
    OwnInvestigation own,
    InvestigationService service,
    IRunComments comments,
    EvidenceReport evidence,
    AccountLimits accounts,
    TimeProvider time
)
{
    private const int MaxTicket = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations").RequireAuthorization(AccessPolicies.Read);
        group.Get("", List, new RouteDoc("List investigations, newest first")
        {
            Answer = typeof(Page<Investigation>),
            Query = [new("ticket_id", "Filter by ticket ID"), new("state", "Filter by state", Schema: Field.OneOf("open, closed")), .. Field.Page],
        });
        group.Post("", Open, new RouteDoc("Open an investigation for a ticket, or join the one that is already open")
        {
            Status = 201,
            Answer = typeof(Investigation),
            Body = new("InvestigationRequest", static body => Read(body)),
            BodyExample = """{"ticket_id":"INC-204","environment_profile":"prod-standard","reason":"checkout is slow"}""",
            Codes = [ApiError.ClusterUpgrading],
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Get("/{id}", Get, new RouteDoc("Get an investigation and its Markdown runbook") { Answer = typeof(Investigation) });
        group.Get("/{id}/findings", Findings, new RouteDoc(
            "List the commands, required inputs and manual steps in an investigation's Markdown runbook")
        {
            Answer = typeof(Page<PageFinding>),
        });
        group.Post("/{id}/close", Close, new RouteDoc("Close an investigation")
        {
            Answer = typeof(Investigation),
            Body = new("InvestigationOutcome", static body => Outcome(body)),
            BodyExample = """{"outcome":"old logs compressed"}""",
            Codes = [ApiError.InvestigationClosed, ApiError.CommandsRunning],
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Get("/{id}/evidence", Evidence, new RouteDoc("Download signed evidence for all commands in an investigation")
        {
            AnswerType = "application/zip",
        }).RequireAuthorization(AccessPolicies.Evidence);
    }

    private static InvestigationRequest Read(JsonBody body) => new(
        body.Name("ticket_id", "The ticket ID", MaxTicket, required: true) ?? "",
        body.OneOf<EnvironmentProfile>("environment_profile", "The environment profile for commands. Required to open an investigation"),
        body.MaskedText("reason", "A description of the problem", Investigation.MaxReason),
        body.Mask(body.Name("page_name", "The name of the Markdown runbook", Investigation.MaxPageName), Investigation.MaxPageName),
        body.MaskedText("page",
            "A Markdown runbook to follow during the investigation. Its commands never run automatically. Secrets that match a redaction "
                + "rule are masked",
            Investigation.MaxPage));

    private static string Outcome(JsonBody body) => body.MaskedText("outcome",
        "The outcome of the investigation", Investigation.MaxReason, required: true) ?? "";

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (ticket, state, limit, cursor) = (query.Text("ticket_id"), query.Text("state"), query.Limit, query.Cursor);
        if (state is not (null or "open" or "closed")) query.Fail<string>("state", "must be open or closed");
        if (!await query.IsGood()) return;
        var actor = Caller.Of(context).Actor;
        await Paging.Answer(context, async () =>
        {
            var page = await investigations.List(
                actor.Tenant, ticket, state is null ? null : state == "open", limit, cursor, context.RequestAborted);
            return page with { Items = [.. page.Items.Where(i => accounts.Sees(actor, InvestigationService.GetEnvironment(i)))] };
        });
    }

    private async Task Get(HttpContext context)
    {
        if (await own.Find(context) is { } found) await Answer.Json(context, StatusCodes.Status200OK, found.Investigation);
    }

    private async Task Findings(HttpContext context)
    {
        if (await own.Find(context) is not { Investigation: var investigation }) return;
        await Answer.Json(context, StatusCodes.Status200OK, new Page<PageFinding>(PageFindings.Of(investigation.Page ?? ""), null));
    }

    private async Task Open(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Read(body);
        if (!await body.IsGood(context)) return;
        var opened = await service.OpenAsync(Named.AuthorOf(context), request, context.RequestAborted);
        if (opened.IsNew) context.Response.Headers.Location = $"/api/v1/investigations/{opened.Item!.InvestigationId}";
        await Named.Write(context, opened);
    }

    private async Task Close(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var outcome = Outcome(body);
        if (!await body.IsGood(context) || await own.FindOpen(context) is not { } found) return;
        await Named.Write(context, await service.CloseAsync(Named.AuthorOf(context), found, outcome, context.RequestAborted));
    }

    private async Task Evidence(HttpContext context)
    {
        if (await own.Find(context) is not { Investigation: var investigation }) return;
        var now = time.GetUtcNow();
        var said = await comments.List(
            Caller.Of(context).Actor.Tenant, investigation.InvestigationId, RunComment.MaxOfRun, null, context.RequestAborted);
        var filter = new SessionFilter { ParentId = investigation.InvestigationId, Since = investigation.OpenedAt, Until = now };
        await evidence.Pack(
            context, filter, now, $"evidence-{investigation.InvestigationId}.zip",
            manifest => manifest with { Investigation = investigation, Comments = said.Items });
    }
}
