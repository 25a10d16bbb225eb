using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Runs a command that names no parent, in the investigation of its ticket or else in the caller's implicit investigation.</summary>
internal sealed partial class AdHocCommandEndpoints
{
    private sealed record StandaloneRequest(RequestedCommand Body, string? Ticket, TargetEnvironment? Environment);

    /// <param name="Open">The ticket's open investigation, if it has one.</param>
    private sealed record StandalonePlan(StandaloneRequest Request, StoredInvestigation? Open, PlanRequest PlanRequest);

    private void MapStandaloneRoutes(RouteGroupBuilder group)
    {
        group.MapPost("/commands", StartStandaloneAsync)
            .WithSummary("Run a command or runbook, and open its investigation if necessary")
            .WithIdempotencyKey().WithStatus(StatusCodes.Status201Created)
            .WithResponseHeader(CommandStreamNames.OpenedHeader, "Present if the command opened its ticket's investigation")
            .WithResponseHeader(CommandStreamNames.JoinedTicketsHeader,
                "Present if 'use_joined' found several investigations and used none. Lists the newest tickets, URL-encoded and separated by commas")
            .ProducesErrors([.. StartErrorCodes, ApiError.EnvironmentProfileNotDerivable]);
        group.MapPost("/commands/preview", PreviewStandaloneAsync)
            .WithSummary("Preview a command without opening an investigation")
            .ProducesErrors(ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand, ApiError.HostsInvalid)
            .ProducesErrors(ApiError.EnvironmentProfileNotDerivable, ApiError.DatabaseForbidden, ApiError.DatabaseInvalid, ApiError.TargetInvalid);
    }

    private async Task<ApiResult<SessionView>> StartStandaloneAsync(CommandRequest body, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        var prepared = await PrepareStandaloneAsync(body, errors, caller.Actor, isPreview: false, context);
        if (prepared.Item is not var (request, open, planRequest)) return prepared.Refusal!;
        var startRequest = new SessionStartRequest(planRequest)
        {
            Origin = request.Body.CreateOrigin(caller.Actor),
            OpenInvestigation = plan => OpenInvestigationAsync(context, caller.ToAuthor(), request, open, plan.Environment),
        };
        var result = await createEndpoints.StartOrReplayAsync(context, startRequest, caller.Idempotency);
        if (result.Body is not { } view) return result;
        await streamer.WriteAsync(context, view);
        return ApiResult<SessionView>.ProblemWritten;
    }

    private async Task<ApiResult<PreviewSheet>> PreviewStandaloneAsync(
        CommandPreview body, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        var prepared = await PrepareStandaloneAsync(body, errors, caller.Actor, isPreview: true, context);
        if (prepared.Item is not { } plan) return prepared.Refusal!;
        return ApiResults.From(await previews.BuildPreviewAsync(plan.PlanRequest, requireReadOnly: false, context.RequestAborted));
    }

    private async Task<EditResult<StandalonePlan>> PrepareStandaloneAsync(
        CommandRequest body, FieldErrors errors, Actor actor, bool isPreview, HttpContext context)
    {
        var request = new StandaloneRequest(body.Combine(errors), body.TicketId, body.Environment);
        if (await CheckAsync(request.Body, errors, isPreview, context) is { } refusal) return new(null, refusal);
        if (body.UseJoined && request.Ticket is null)
        {
            var selected = await SelectJoinedAsync(context, actor, request);
            if (selected.Item is null) return new(null, selected.Refusal);
            request = selected.Item;
        }

        var open = request.Ticket is null ? null : await store.FindOpenByTicketAsync(actor.Tenant, request.Ticket, context.RequestAborted);
        var planned = open is null
            ? await AddStoredDataAsync(context, CreateStandalonePlanRequest(context, actor, request))
            : await JoinAsync(context, actor, open, request);
        return planned.Item is null ? new(null, planned.Refusal) : new(new(request, open, planned.Item));
    }

    private static PlanRequest CreateStandalonePlanRequest(HttpContext context, Actor actor, StandaloneRequest request)
    {
        var command = request.Body.Command;
        // Like a run, a command without targets defaults to dev. That guess must not fix the environment of a ticket's investigation.
        var defaultsToDev = request.Ticket is null && command?.GetAllCommands().Any(each => each.HasTargets) == false;
        return new()
        {
            Actor = actor,
            TicketId = request.Ticket ?? GeneratedTicket.Prefix,
            IsTicketGenerated = request.Ticket is null,
            UsesImplicitInvestigation = request.Ticket is null,
            EnvironmentProfile = default,
            DerivesProfile = true,
            Environment = request.Environment ?? (defaultsToDev ? TargetEnvironment.Dev : null),
            InferAmong = RunFields.AllEnvironments,
            RunbookId = request.Body.RunbookId,
            InputsJson = request.Body.Inputs,
            Command = ApplyPreferences(context, command),
            ApproveOnce = command is { Then.IsEmpty: false },
        };
    }

    private async ValueTask<EditResult<PlanRequest>> JoinAsync(HttpContext context, Actor actor, StoredInvestigation open, StandaloneRequest request)
    {
        var refusal = service.CheckScope(actor, open.Investigation.EnvironmentProfile);
        var environment = InvestigationService.GetEnvironment(open.Investigation);
        if (request.Environment is not null && request.Environment != environment)
            refusal ??= FieldRefusalFactory.Create("environment", $"the open investigation for {request.Ticket} is in {environment.ToWireName()}");
        if (refusal is not null) return new(null, refusal);
        return await BuildPlanRequestAsync(context, actor, ToParent(open), request.Body, isPreview: false);
    }

    private async Task<EditResult<Investigation>> OpenInvestigationAsync(
        HttpContext context, ChangeAuthor author, StandaloneRequest request, StoredInvestigation? open, TargetEnvironment environment)
    {
        if (request.Ticket is null) return await service.OpenImplicitAsync(author, environment, context.RequestAborted);
        var profile = open?.Investigation.EnvironmentProfile ?? EnvironmentProfileCatalog.GetAdHocProfile(environment);
        var result = await service.OpenOrJoinAsync(
            author, new(request.Ticket, profile, request.Body.Reason, null, null) { Terminal = TerminalReader.Read(context) },
            context.RequestAborted);
        if (result.IsNew) context.Response.Headers[CommandStreamNames.OpenedHeader] = "true";
        return result;
    }
}
