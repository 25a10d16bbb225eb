using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// The endpoints for ad hoc commands. Each command runs as its own session, whose parent is an investigation or a paused session. On a
/// paused session, commands let an operator inspect the hosts before deciding how to continue. A command that names no parent opens one.
/// </summary>
internal sealed partial class AdHocCommandEndpoints(
    CreateSessionHandler createEndpoints, RunPreviewService previews, InvestigationRouteResolver investigations,
    RequestSessionResolver sessions, NewSessionStreamer streamer,
    InvestigationService service, NotebookService notebooks, IInvestigationStore store, RedactionRules redaction,
    FileCopyService copies, CommandTargetLocator targets, ShellStateLoader shells, CommandFolderLoader folders, PipedInputLoader inputs)
{
    private const string ExampleBody = """{"command":"df -h /data","hosts":["role=web"]}""";

    /// <summary>Fits the longest SQL, even if JSON escapes all of its characters.</summary>
    private const int MaxBodyBytes = 7 * AdHocCommand.MaxSqlLength;

    private static readonly ApiError[] StartErrorCodes =
    [
        ApiError.InvestigationClosed, ApiError.NotPaused, ApiError.ChangesHeldTargets, ApiError.RunbookNotFound, ApiError.InputsInvalid,
        ApiError.QuorumUnsatisfiable, ApiError.PolicyDenied, ApiError.NotReadOnly,
        ApiError.RollbackRequired, ApiError.HostsInvalid, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress,
        ApiError.SecretInCommand, ApiError.CommandsRunning, ApiError.TicketRequired,
        ApiError.DatabaseInvalid, ApiError.DatabaseForbidden, ApiError.NoSuchFile, ApiError.NeedsTerminal, ApiError.StateNotKept,
        ApiError.TargetInvalid, ApiError.LocalPath,
    ];

    /// <summary>The investigation or paused session that an ad hoc command belongs to.</summary>
    /// <param name="SessionHosts">The hosts that the paused session targets. A default array if the parent is an investigation.</param>
    private sealed record CommandParent(SessionId Id, string TicketId, EnvironmentProfile Profile, ImmutableArray<string> SessionHosts)
    {
        public bool IsPausedSession => !SessionHosts.IsDefault;

        /// <summary>The targets of the paused session, apart from hosts.</summary>
        public ImmutableArray<TargetReference> Targets { get; init; } = [];

        /// <summary>The investigation. Null if the parent is a paused session.</summary>
        public StoredInvestigation? Stored { get; init; }
    }

    /// <summary>Finds the parent in the request's path, or else returns the failure.</summary>
    /// <param name="isStarting">Whether the caller joins an investigation.</param>
    private delegate ValueTask<ApiResult<CommandParent>> ParentFinder(HttpContext context, bool isStarting);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1").RequireAuthorization(AccessPolicies.Operator);
        group.WithBodyLimit(MaxBodyBytes).WithRequestExample(ExampleBody);
        MapCommandGroup(group.MapGroup("/investigations/{id}/commands"), FindInvestigationParentAsync, "in an investigation");
        MapCommandGroup(group.MapGroup("/executions/{id}/commands"), FindPausedSessionParentAsync, "on the hosts of a paused run");
        MapStandaloneRoutes(group);
    }

    private void MapCommandGroup(RouteGroupBuilder group, ParentFinder findParent, string summarySuffix)
    {
        group.MapPost("", (ChildCommandRequest body, RequestErrors errors, HttpContext context) => StartAsync(body, errors, findParent, context))
            .WithSummary($"Run a command or runbook {summarySuffix}")
            .WithIdempotencyKey().WithStatus(StatusCodes.Status201Created).ProducesErrors(StartErrorCodes);
        group.MapPost("/preview", (ChildCommandPreview body, RequestErrors errors, HttpContext context) =>
                PreviewAsync(body, errors, findParent, context))
            .WithSummary($"Preview a command {summarySuffix}. Returns the plan and required approvals without running anything")
            .ProducesErrors(ApiError.InvestigationClosed, ApiError.NotPaused, ApiError.RunbookNotFound, ApiError.InputsInvalid)
            .ProducesErrors(ApiError.SecretInCommand, ApiError.CommandsRunning);
    }

    private async Task<ApiResult<SessionView>> StartAsync(ChildCommandRequest body, FieldErrors errors, ParentFinder findParent, HttpContext context)
    {
        var caller = ApiCaller.From(context);
        var request = body.Combine(errors) with { IdempotencyKey = caller.Idempotency?.Key };
        if (await CheckAsync(request, errors, isPreview: false, context) is { } refusal) return refusal;
        // A command that is refused as unproven leaves no record, so its author joins only once it can start.
        var joinsLater = request.Command is { RequiresProvenRead: true };
        var found = await findParent(context, !joinsLater);
        if (found.Body is not { } parent) return new() { Refusal = found.Refusal };
        var planned = await BuildPlanRequestAsync(context, caller.Actor, parent, request, isPreview: false);
        if (planned.Item is not { } planRequest) return planned.Refusal!;
        var startRequest = new SessionStartRequest(planRequest)
        {
            Origin = request.CreateOrigin(caller.Actor),
            ParentId = parent.Id,
            IsReadOnly = parent.IsPausedSession,
            OpenInvestigation = joinsLater && parent.Stored is { } stored ? _ => AddParticipantAsync(context, caller.Actor, stored) : null,
        };
        return await createEndpoints.StartOrReplayAsync(context, startRequest, caller.Idempotency);
    }

    private async Task<EditResult<Investigation>> AddParticipantAsync(HttpContext context, Actor actor, StoredInvestigation stored)
    {
        await service.AddParticipantAsync(actor, TerminalReader.Read(context), stored, context.RequestAborted);
        return new(stored.Investigation);
    }

    private async Task<ApiResult<PreviewSheet>> PreviewAsync(
        ChildCommandRequest body, FieldErrors errors, ParentFinder findParent, HttpContext context)
    {
        var request = body.Combine(errors);
        if (await CheckAsync(request, errors, isPreview: true, context) is { } refusal) return refusal;
        var found = await findParent(context, false);
        if (found.Body is not { } parent) return new() { Refusal = found.Refusal };
        var planned = await BuildPlanRequestAsync(context, ApiCaller.From(context).Actor, parent, request, isPreview: true);
        if (planned.Item is not { } planRequest) return planned.Refusal!;
        return ApiResults.From(await previews.BuildPreviewAsync(planRequest, requireReadOnly: parent.IsPausedSession, context.RequestAborted));
    }

    /// <summary>Refuses a request with invalid fields, or with a command that is unsafe to store or run.</summary>
    private async ValueTask<Refusal?> CheckAsync(RequestedCommand request, FieldErrors errors, bool isPreview, HttpContext context)
    {
        if (errors.HasErrors) return errors.ToRefusal();
        if (request.Command is not { } command) return null;
        var refusal = CommandSecretValidator.CheckForSecrets(command, redaction) ?? FileEditRules.Check(command, redaction);
        // In a notebook's block, a mask is a placeholder that gets its value later.
        if (request.BlockId is null)
            refusal ??= CommandMaskValidator.CheckForMasks(command, redaction) ?? InteractiveCommandRules.Check(command);
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        refusal ??= FileCopyRules.CheckCaller(command, actor);
        refusal ??= await KubeSecretValidator.CheckAsync(actor, command, copies, context.RequestAborted);
        // A client previews an upload before it sends the content.
        if (!isPreview)
            refusal ??= await copies.CheckUploadsAsync(actor, command, context.RequestAborted);
        if (!isPreview && refusal is null && request.Window is { } window)
            await copies.RetainUploadsAsync(actor, command, window, context.RequestAborted);
        return refusal;
    }

    private async ValueTask<EditResult<PlanRequest>> BuildPlanRequestAsync(
        HttpContext context, Actor actor, CommandParent parent, RequestedCommand request, bool isPreview)
    {
        var command = parent.IsPausedSession ? request.Command : request.Command?.WithDefaultCluster(parent.Stored?.Investigation.Cluster);
        if (command is not null)
        {
            var prepared = (parent.Stored, request.BlockId) switch
            {
                (null, null) => PausedSessionCommandRules.RestrictToTargets(command, parent.SessionHosts, parent.Targets),
                (null, _) => EditResult<AdHocCommand>.ForInvalidField("block", "is allowed only in an investigation"),
                (_, null) => new(command),
                var (stored, blockId) => await notebooks.AttachBlockAsync(
                    actor, stored, blockId, command, request.IdempotencyKey, isPreview, context.RequestAborted),
            };
            if (prepared.Refusal is { } refusal) return new(null, refusal);
            command = prepared.Item;
        }

        return await AddStoredDataAsync(context, new()
        {
            Actor = actor,
            TicketId = parent.TicketId,
            IsTicketGenerated = GeneratedTicket.IsGenerated(parent.TicketId),
            EnvironmentProfile = parent.Profile,
            RunbookId = request.RunbookId,
            InputsJson = request.Inputs,
            Command = ApplyPreferences(context, command),
            // Request one approval for all commands, so that the approver sees them on one page.
            ApproveOnce = command is { Then.IsEmpty: false },
        });
    }

    private async ValueTask<EditResult<PlanRequest>> AddStoredDataAsync(HttpContext context, PlanRequest request)
    {
        if (request.Command is not { } command) return new(request);
        var loaded = await folders.LoadAsync(request.Actor, command, context.RequestAborted);
        if (loaded.Item is { } withFolders && command.GetAllCommands().Any(line => line.Shell is not null))
            loaded = await shells.LoadStatesAsync(request.Actor, withFolders);
        if (loaded.Item is { } withStates)
            loaded = await inputs.LoadAsync(request.Actor, withStates, context.RequestAborted);
        return loaded.Refusal is { } refusal ? new(null, refusal) : new(request with { Command = loaded.Item });
    }

    private static AdHocCommand? ApplyPreferences(HttpContext context, AdHocCommand? command)
    {
        var preferences = context.Request.Headers.GetCommaSeparatedValues("Prefer");
        var isAttended = preferences.Contains(CommandStreamNames.AttendedPreference, StringComparer.OrdinalIgnoreCase);
        var inlines = preferences.Contains(CommandStreamNames.InlinePreviewsPreference, StringComparer.OrdinalIgnoreCase);
        var asks = preferences.Contains(CommandStreamNames.HealthPreference, StringComparer.OrdinalIgnoreCase);
        return command is null ? null : command with { IsAttended = isAttended, InlinesPreviews = inlines, AsksWhenUnhealthy = asks };
    }

    private async ValueTask<ApiResult<CommandParent>> FindInvestigationParentAsync(HttpContext context, bool isStarting)
    {
        var found = await investigations.FindOpenAsync(NamedResourceHelper.GetResourceName(context), context);
        if (found.Item is not { } stored) return found.Refusal!;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        if (InvestigationService.RefuseIfPersonal(stored.Investigation, actor) is { } refusal) return refusal;
        if (isStarting) await AddParticipantAsync(context, actor, stored);
        return ToParent(stored);
    }

    private static CommandParent ToParent(StoredInvestigation stored)
    {
        var investigation = stored.Investigation;
        return new(investigation.InvestigationId, investigation.TicketId, investigation.EnvironmentProfile, default) { Stored = stored };
    }

    private async ValueTask<ApiResult<CommandParent>> FindPausedSessionParentAsync(HttpContext context, bool isStarting)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } session) return found.Refusal!;
        if (PausedSessionCommandRules.RefuseUnlessPaused(session) is { } refusal) return refusal;
        return new CommandParent(session.SessionId, session.TicketId, session.EnvironmentProfile, PausedSessionCommandRules.ListHosts(session))
        {
            Targets = PausedSessionCommandRules.ListNamedTargets(session),
        };
    }
}
