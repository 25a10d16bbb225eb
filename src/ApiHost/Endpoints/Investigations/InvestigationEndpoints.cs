using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// The endpoints that open, read and close investigations. <see cref="AdHocCommandEndpoints"/> handles the commands in an investigation.
/// </summary>
internal sealed class InvestigationEndpoints(
    IInvestigationStore investigations,
    InvestigationRouteResolver resolver,
    InvestigationService service,
    ServiceAccountAuthorizer accounts,
    RunAuthorizer access,
    RedactionRules redaction
)
{
    private const int MaxTicketIdLength = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListInvestigationsAsync, new RouteDoc("List investigations, newest first")
        {
            ResponseType = typeof(Page<Investigation>),
            QueryParameters = [new("ticket_id", "Filter by ticket ID"),
                new("state", "Filter by state", Schema: QueryParameterDoc.CreateEnumSchema("open, closed")),
                new("implicit", "Also list the investigations of commands without a ticket", Schema: QueryParameterDoc.BooleanSchema),
                .. QueryParameterDoc.PagingParameters],
        });
        group.MapPost("", OpenInvestigationAsync, new RouteDoc("Open an investigation for a ticket, or join the one that is already open")
        {
            Status = 201,
            ResponseType = typeof(Investigation),
            Body = new("InvestigationRequest", static body => ReadOpenRequest(body)),
            BodyExample = """{"ticket_id":"INC-204","environment_profile":"prod-standard","reason":"checkout is slow"}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        group.MapGet(
            "/{id}", GetInvestigationAsync, new RouteDoc("Get an investigation and its Markdown runbook") { ResponseType = typeof(Investigation) });
        group.MapGet("/{id}/findings", ListRunbookFindingsAsync, new RouteDoc(
            "List the commands, required inputs and manual steps in an investigation's Markdown runbook")
        {
            ResponseType = typeof(Page<PageFinding>),
        });
        group.MapPost("/{id}/close", CloseInvestigationAsync, new RouteDoc("Close an investigation")
        {
            ResponseType = typeof(Investigation),
            Body = new("InvestigationOutcome", static body => ReadOutcome(body)),
            BodyExample = """{"outcome":"old logs compressed"}""",
            ErrorCodes = [ApiError.InvestigationClosed, ApiError.CommandsRunning],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static InvestigationRequest ReadOpenRequest(JsonBody body) => new(
        body.ReadName("ticket_id", "The ticket ID", MaxTicketIdLength, required: true) ?? "",
        ReadProfile(body),
        body.ReadMaskedString("reason", "A description of the problem", Investigation.MaxReasonLength),
        body.MaskSecrets(
            body.ReadName("page_name", "The name of the Markdown runbook", Investigation.MaxPageNameLength), Investigation.MaxPageNameLength),
        body.ReadString("page",
            "A Markdown runbook to follow during the investigation. Its commands never run automatically. Secrets that match a redaction "
                + "rule are masked",
            Investigation.MaxPageLength))
    {
        Cluster = body.ReadName("cluster",
            "The Kubernetes cluster to use when a command specifies neither hosts nor a cluster. If you omit the environment profile, the "
                + "cluster's environment determines it",
            KubernetesCluster.MaxNameLength),
    };

    private static EnvironmentProfile? ReadProfile(JsonBody body)
    {
        var profile = PlanRequestReader.ReadEnvironmentProfile(body);
        return PlanRequestReader.ReadEnvironment(body, profile) is { } environment
            ? profile ?? EnvironmentProfileCatalog.GetAdHocProfile(environment)
            : profile;
    }

    private static string ReadOutcome(JsonBody body) => body.ReadMaskedString("outcome",
        "The outcome of the investigation", Investigation.MaxReasonLength, required: true) ?? "";

    private async Task ListInvestigationsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (ticketId, state, limit, cursor) = (query.ReadText("ticket_id"), query.ReadText("state"), query.Limit, query.Cursor);
        var includesImplicit = query.GetBoolean("implicit") || ticketId is not null;
        if (state is not (null or "open" or "closed")) query.Fail<string>("state", "must be open or closed");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await investigations.ListInvestigationsAsync(
                actor.Tenant, ticketId, state is null ? null : state == "open", includesImplicit, limit, cursor, context.RequestAborted);
            var foreign = await access.FindForeignAsync(actor, page.Items, context.RequestAborted);
            // A guest finds it only by its ticket. Otherwise the CLI would keep filing commands where the guest cannot close them.
            var visible = page.Items.Where(i => !foreign.ContainsKey(i.InvestigationId) || (ticketId is not null && i.People.Contains(actor.Subject)))
                .Select(i => foreign.ContainsKey(i.InvestigationId) ? i.WithoutNotes() : i);
            visible = visible.Where(i => accounts.CanViewEnvironment(actor, InvestigationService.GetEnvironment(i)));
            return page with { Items = [.. await service.MarkLapsedAsync(actor, TerminalReader.Read(context), visible, context.RequestAborted)] };
        });
    }

    private async Task GetInvestigationAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is { } stored)
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, stored.Investigation);
    }

    private async Task ListRunbookFindingsAsync(HttpContext context)
    {
        if (await resolver.FindOrWriteProblemAsync(context) is not { Investigation: var investigation })
            return;
        await ApiResponseWriter.WriteJsonAsync(
            context, StatusCodes.Status200OK, new Page<PageFinding>(MarkdownCommandScanner.Scan(investigation.Page ?? ""), null));
    }

    private async Task OpenInvestigationAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var request = ReadOpenRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        if (request.Page is { } page) request = request with { Page = DocumentSecretMasker.MaskSecrets(page, redaction) };
        var author = NamedResourceHelper.GetAuthor(context);
        // An AI agent has its person's subject, and must not choose the ticket of their commands.
        if (author.Actor.Agent is not null) request = request with { Terminal = TerminalReader.Read(context) };
        var outcome = await service.OpenOrJoinAsync(author, request, context.RequestAborted);
        if (outcome.IsNew) context.Response.Headers.Location = $"/api/v1/investigations/{outcome.Item!.InvestigationId}";
        await NamedResourceHelper.WriteEditResultAsync(context, outcome);
    }

    private async Task CloseInvestigationAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var outcome = ReadOutcome(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await resolver.FindOpenOrWriteProblemAsync(context) is not { } stored)
            return;
        await NamedResourceHelper.WriteEditResultAsync(
            context, await service.CloseInvestigationAsync(NamedResourceHelper.GetAuthor(context), stored, outcome, context.RequestAborted));
    }
}
