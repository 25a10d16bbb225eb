using Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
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
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/investigations").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List investigations, newest first");
        group.MapPost("", OpenAsync)
            .WithSummary("Open an investigation for a ticket, or join the one that is already open")
            .WithRequestExample("""{"ticket_id":"INC-204","environment_profile":"prod-standard","reason":"checkout is slow"}""")
            .WithStatus(StatusCodes.Status201Created)
            .RequireAuthorization(AccessPolicies.Operator);
        group.MapGet("/{id}", GetAsync).WithSummary("Get an investigation and its Markdown runbook");
        group.MapGet("/{id}/findings", ListFindingsAsync)
            .WithSummary("List the commands, required inputs and manual steps in an investigation's Markdown runbook");
        group.MapPost("/{id}/close", CloseAsync)
            .WithSummary("Close an investigation")
            .WithRequestExample("""{"outcome":"old logs compressed"}""")
            .ProducesErrors(ApiError.InvestigationClosed, ApiError.CommandsRunning)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private Task<ApiResult<Page<Investigation>>> ListAsync(Query<InvestigationQuery> query, ApiCaller caller, HttpContext context) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var (filter, actor) = (query.Value, caller.Actor);
            var hasTicket = filter.TicketId is not null;
            bool? isOpen = filter.State is null ? null : filter.State == "open";
            var page = await investigations.ListInvestigationsAsync(
                actor.Tenant, filter.TicketId, isOpen, filter.Implicit || hasTicket, filter.Limit, filter.Cursor, context.RequestAborted);
            var foreign = await access.FindForeignAsync(actor, page.Items, context.RequestAborted);
            // A guest finds it only by its ticket. Otherwise the CLI would keep filing commands where the guest cannot close them.
            var visible = page.Items.Where(i => !foreign.ContainsKey(i.InvestigationId) || (hasTicket && i.People.Contains(actor.Subject)))
                .Select(i => foreign.ContainsKey(i.InvestigationId) ? i.WithoutNotes() : i);
            visible = visible.Where(i => accounts.CanViewEnvironment(actor, InvestigationService.GetEnvironment(i)));
            return page with { Items = [.. await service.MarkLapsedAsync(actor, TerminalReader.Read(context), visible, context.RequestAborted)] };
        });

    private async Task<ApiResult<Investigation>> GetAsync(string id, HttpContext context) =>
        ApiResults.From(await resolver.FindAsync(id, context), stored => stored.Investigation);

    private async Task<ApiResult<Page<PageFinding>>> ListFindingsAsync(string id, HttpContext context) => ApiResults.From(
        await resolver.FindAsync(id, context), stored => new Page<PageFinding>(MarkdownCommandScanner.Scan(stored.Investigation.Page ?? ""), null));

    private async Task<ApiResult<Investigation>> OpenAsync(OpenInvestigationRequest request, ApiCaller caller, HttpContext context)
    {
        var profile = request.EnvironmentProfile;
        if (request.Environment is { } environment) profile ??= EnvironmentProfileCatalog.GetAdHocProfile(environment);
        var page = request.Page is null ? null : DocumentSecretMasker.MaskSecrets(request.Page, redaction);
        var opening = new InvestigationRequest(request.TicketId, profile, request.Reason, request.PageName, page)
        {
            Cluster = request.Cluster,
            // An AI agent has its person's subject, and must not choose the ticket of their commands.
            Terminal = caller.Actor.Agent is null ? null : TerminalReader.Read(context),
        };
        var outcome = await service.OpenOrJoinAsync(caller.ToAuthor(), opening, context.RequestAborted);
        if (!outcome.IsNew) return ApiResults.From(outcome) with { Status = StatusCodes.Status200OK };
        context.Response.Headers.Location = $"/api/v1/investigations/{outcome.Item!.InvestigationId}";
        return outcome.Item;
    }

    private async Task<ApiResult<Investigation>> CloseAsync(string id, InvestigationOutcome request, ApiCaller caller, HttpContext context)
    {
        var found = await resolver.FindOpenAsync(id, context);
        if (found.Item is not { } stored) return found.Refusal!;
        return ApiResults.From(await service.CloseInvestigationAsync(caller.ToAuthor(), stored, request.Outcome, context.RequestAborted));
    }
}
