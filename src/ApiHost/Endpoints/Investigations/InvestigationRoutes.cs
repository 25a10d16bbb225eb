using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Opening, reading and closing investigations. Their commands are <see cref="CommandRoutes"/>.</summary>
internal sealed class InvestigationRoutes(
    IInvestigations investigations,
    OwnInvestigation own,
    ISessionIds ids,
    ISessionReader sessions,
    IRunComments comments,
    EvidenceReport evidence,
    IClusterFormat format,
    AccountLimits accounts,
    TimeProvider time
)
{
    private const int MaxTicket = 200;

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations").WithMetadata(Access.Read);
        group.Get("", List, new RouteDoc("Investigations, newest first")
        {
            Answer = typeof(Page<Investigation>),
            Query = [new("ticket_id", "Only of this ticket"), new("state", "Only these", Schema: Field.OneOf("open, closed")), .. Field.Page],
        });
        group.Post("", Open, new RouteDoc("Look into a ticket: opens an investigation, or takes part in the open one")
        {
            Status = 201,
            Answer = typeof(Investigation),
            Body = new("InvestigationRequest", static body => Read(body)),
            BodyExample = """{"ticket_id":"INC-204","environment_profile":"prod-standard","reason":"checkout is slow"}""",
            Codes = ["cluster_upgrading"],
        }).WithMetadata(Access.Operator);
        group.Get("/{id}", Get, new RouteDoc("An investigation with its page") { Answer = typeof(Investigation) });
        group.Get("/{id}/findings", Findings, new RouteDoc("What its page has for people: commands, with what must be known first, and what is done by hand")
        {
            Answer = typeof(Page<PageFinding>),
        });
        group.Post("/{id}/close", Close, new RouteDoc("Close an investigation")
        {
            Answer = typeof(Investigation),
            Body = new("InvestigationOutcome", static body => Outcome(body)),
            BodyExample = """{"outcome":"old logs compressed"}""",
            Codes = ["investigation_closed", "commands_running"],
        }).WithMetadata(Access.Operator);
        group.Get("/{id}/evidence", Evidence, new RouteDoc("Signed evidence of an investigation: the bundles of all of its commands in one file")
        {
            AnswerType = "application/zip",
        }).WithMetadata(Access.Evidence);
    }

    private sealed record Request(string Ticket, EnvironmentProfile? Profile, string? Reason, string? PageName, string? Page);

    private static Request Read(JsonBody body) => new(
        body.Name("ticket_id", "The ticket", MaxTicket, required: true) ?? "",
        body.OneOf<EnvironmentProfile>("environment_profile", "Where and how strictly commands run; needed to open one"),
        body.MaskedText("reason", "What is wrong", Investigation.MaxReason),
        body.Mask(body.Name("page_name", "The name of the page", Investigation.MaxPageName), Investigation.MaxPageName),
        body.MaskedText("page", "A page of Markdown to work with. Nothing of it runs by itself; secrets that the redaction rules know are masked",
            Investigation.MaxPage));

    private static string Outcome(JsonBody body) => body.MaskedText("outcome", "What came of it", Investigation.MaxReason, required: true) ?? "";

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
            return page with { Items = [.. page.Items.Where(i => accounts.Sees(actor, OwnInvestigation.EnvironmentOf(i)))] };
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
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Read(body);
        if (!await body.IsGood(context)) return;
        if (format.Level < FormatLevel.Fourth)
        {
            await ProblemAnswer.Write(
                context, "cluster_upgrading", "Hosts or workers of an earlier release are still there, which know no investigations; see GET /api/v1/cluster.");
            return;
        }

        // Of two who open one at the same moment the second takes part in the first one's.
        for (var tries = 0; tries < 2; tries++)
        {
            if (await investigations.Open(actor.Tenant, request.Ticket, context.RequestAborted) is { } open)
            {
                await TakePart(context, actor, open, request);
                return;
            }

            if (await Begin(context, actor, request)) return;
        }

        await ProblemAnswer.Write(context, "unavailable", "The investigation was opened and closed at the same moment; try again.");
    }

    private async Task TakePart(HttpContext context, Actor actor, StoredInvestigation open, Request request)
    {
        if (await IsOutside(context, actor, open.Investigation.EnvironmentProfile)) return;
        if (request.Profile is { } wanted && wanted != open.Investigation.EnvironmentProfile)
        {
            await ProblemAnswer.Invalid(context, "environment_profile", $"the open investigation of {request.Ticket} is in "
                + $"{EnvironmentProfiles.Of(open.Investigation.EnvironmentProfile).Name}; close it to begin another one");
            return;
        }

        Investigation Joined(Investigation before) => OwnInvestigation.With(before, actor) with
        {
            Page = request.Page ?? before.Page,
            PageName = request.Page is null ? before.PageName : request.PageName,
        };
        var joined = await own.Change(actor, open, Joined, Entry(context, actor, "investigation.join", open.Investigation), context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, joined ?? open.Investigation);
    }

    // False, with nothing answered, when somebody else was first.
    private async Task<bool> Begin(HttpContext context, Actor actor, Request request)
    {
        if (request.Profile is not { } profile)
        {
            await ProblemAnswer.Invalid(context, "environment_profile", "is required: no investigation of this ticket is open");
            return true;
        }

        if (await IsOutside(context, actor, profile)) return true;
        var made = new Investigation
        {
            InvestigationId = await ids.Next(context.RequestAborted),
            TicketId = request.Ticket,
            EnvironmentProfile = profile,
            Reason = request.Reason,
            OpenedBy = actor.Subject,
            OpenedAt = time.GetUtcNow(),
            People = [actor.Subject],
            PageName = request.PageName,
            Page = request.Page,
        };
        if (!await investigations.Add(made, Entry(context, actor, "investigation.open", made))) return false;
        context.Response.Headers.Location = $"/api/v1/investigations/{made.InvestigationId}";
        await Answer.Json(context, StatusCodes.Status201Created, made);
        return true;
    }

    private async Task Close(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var outcome = Outcome(body);
        if (!await body.IsGood(context) || await own.FindOpen(context) is not { } found) return;
        var runs = await sessions.Counts(actor.Tenant, new() { ParentId = found.Investigation.InvestigationId }, context.RequestAborted);
        var live = runs.Items.Where(s => s.State is not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled)).Sum(s => s.Count);
        if (live > 0)
        {
            await ProblemAnswer.Write(context, "commands_running", $"{live} of its commands run, or wait for somebody. End them first, or wait.");
            return;
        }

        var closed = await own.Change(
            actor, found, before => before with { ClosedBy = actor.Subject, ClosedAt = time.GetUtcNow(), Outcome = outcome },
            Entry(context, actor, "investigation.close", found.Investigation), context.RequestAborted);
        if (closed is null) await own.FindOpen(context);
        else await Answer.Json(context, StatusCodes.Status200OK, closed);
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

    private async Task<bool> IsOutside(HttpContext context, Actor actor, EnvironmentProfile profile)
    {
        if (accounts.Scope(actor, AdHocCommand.RunbookId, EnvironmentProfiles.Of(profile).Environment) is not { } outside) return false;
        await ProblemAnswer.Write(context, outside);
        return true;
    }

    private AuditEntry Entry(HttpContext context, Actor actor, string action, Investigation investigation) => new(
        time.GetUtcNow(), actor.Subject, actor.Tenant, action, $"investigation:{investigation.InvestigationId}", "ok", actor.Ip,
        RequestTrace.Of(context).TraceId, investigation.TicketId);
}
