using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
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
    private sealed record StandaloneRequest(CommandRequestBody Body, string? Ticket, TargetEnvironment? Environment);

    private void MapStandaloneRoutes(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/commands", StartStandaloneAsync, new RouteDoc("Run a command or runbook, and open its investigation if necessary")
        {
            Status = 201,
            ResponseType = typeof(SessionView),
            Body = new("CommandRequest", static body => ReadRequestAndSelection(body)),
            ResponseHeaders = InvestigationHeaders,
            BodyExample = ExampleBody,
            ErrorCodes = [.. StartErrorCodes, ApiError.EnvironmentProfileNotDerivable],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        routes.MapTypedPost("/api/v1/commands/preview", PreviewStandaloneAsync, new RouteDoc("Preview a command without opening an investigation")
        {
            Body = new("CommandPreview", static body => ReadRequestAndSelection(body)),
            BodyExample = ExampleBody,
            ErrorCodes =
            [
                ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand, ApiError.HostsInvalid,
                ApiError.EnvironmentProfileNotDerivable, ApiError.DatabaseForbidden, ApiError.DatabaseInvalid, ApiError.TargetInvalid,
            ],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static StandaloneRequest ReadStandaloneRequest(JsonBody body)
    {
        var request = ReadRequest(body);
        if (request.BlockId is not null) body.Fail("block", "is allowed only in POST /api/v1/investigations/{id}/commands");
        return new(
            request,
            PlanRequestReader.ReadTicket(body, "The ticket whose investigation records the command (default: your own implicit investigation)"),
            PlanRequestReader.ReadEnvironment(body, null));
    }

    private async Task StartStandaloneAsync(HttpContext context)
    {
        var author = NamedResourceHelper.GetAuthor(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, maxBytes: MaxBodyBytes);
        if (body is null) return;
        var (request, usesJoined) = ReadRequestAndSelection(body);
        var key = IdempotencyKeyReader.ReadFromRequest(context, body, request.Body.IdempotencyKeyValue);
        if (!await body.ValidateOrWriteProblemAsync(context) || await RejectIfUnsafeAsync(context, request.Body)) return;
        if (usesJoined && request.Ticket is null) request = await SelectJoinedOrWriteProblemAsync(context, author.Actor, request);
        if (request is null) return;
        var open = request.Ticket is null ? null : await store.FindOpenByTicketAsync(author.Actor.Tenant, request.Ticket, context.RequestAborted);
        var planRequest = open is null
            ? await AddStoredDataOrWriteProblemAsync(context, CreateStandalonePlanRequest(context, author.Actor, request))
            : await JoinOrWriteProblemAsync(context, author.Actor, open, request);
        if (planRequest is null) return;
        var startRequest = new SessionStartRequest(planRequest)
        {
            Origin = request.Body.CreateOrigin(author.Actor),
            OpenInvestigation = plan => OpenInvestigationAsync(context, author, request, open, plan.Environment),
        };
        var mark = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), "POST /api/v1/commands");
        if ((await createEndpoints.StartOrReplayAsync(context, startRequest, mark)).Body is { } view) await streamer.WriteAsync(context, view);
    }

    private async Task<ApiResult<PreviewSheet>> PreviewStandaloneAsync(HttpContext context)
    {
        var actor = NamedResourceHelper.GetAuthor(context).Actor;
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, maxBytes: MaxBodyBytes);
        if (body is null) return ApiResult<PreviewSheet>.ProblemWritten;
        var (request, usesJoined) = ReadRequestAndSelection(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await RejectIfUnsafeAsync(context, request.Body, isPreview: true))
            return ApiResult<PreviewSheet>.ProblemWritten;
        if (usesJoined && request.Ticket is null) request = await SelectJoinedOrWriteProblemAsync(context, actor, request);
        if (request is null) return ApiResult<PreviewSheet>.ProblemWritten;
        var open = request.Ticket is null ? null : await store.FindOpenByTicketAsync(actor.Tenant, request.Ticket, context.RequestAborted);
        var planRequest = open is null
            ? await AddStoredDataOrWriteProblemAsync(context, CreateStandalonePlanRequest(context, actor, request))
            : await JoinOrWriteProblemAsync(context, actor, open, request);
        if (planRequest is null) return ApiResult<PreviewSheet>.ProblemWritten;
        return await previewEndpoints.BuildPreviewAsync(context, planRequest, requireReadOnly: false);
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
            InferAmong = PlanRequestReader.AllEnvironments,
            RunbookId = request.Body.RunbookId,
            InputsJson = request.Body.Inputs,
            Command = ApplyPreferences(context, command),
            ApproveOnce = command is { Then.IsEmpty: false },
        };
    }

    private async ValueTask<PlanRequest?> JoinOrWriteProblemAsync(
        HttpContext context, Actor actor, StoredInvestigation open, StandaloneRequest request)
    {
        var refusal = service.CheckScope(actor, open.Investigation.EnvironmentProfile);
        var environment = InvestigationService.GetEnvironment(open.Investigation);
        if (request.Environment is not null && request.Environment != environment)
            refusal ??= FieldRefusalFactory.Create("environment", $"the open investigation for {request.Ticket} is in {environment.ToWireName()}");
        if (refusal is null) return await BuildPlanRequestOrWriteProblemAsync(context, actor, ToParent(open), request.Body, isPreview: false);
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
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
