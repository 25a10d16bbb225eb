using Cavra.Actors.ApiHost.Endpoints.Copying;
using Cavra.Actors.ApiHost.Endpoints.Databases;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Kubernetes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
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
    CreateSessionHandler createEndpoints, PreviewSessionHandler previewEndpoints, InvestigationRouteResolver investigations,
    RequestSessionResolver sessions, NewSessionStreamer streamer,
    InvestigationService service, NotebookService notebooks, IInvestigationStore store, RedactionRules redaction,
    FileCopyService copies, CommandTargetLocator targets, ShellLineReader shells, CommandFolderLoader folders)
{
    private const string ExampleBody = """{"command":"df -h /data","hosts":["role=web"]}""";
    private const int MaxHosts = 100;
    private const int MaxPathLength = 1024;
    private const int MaxNameLength = 256;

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

    private sealed record CommandRequestBody(
        AdHocCommand? Command, string? RunbookId, ImmutableSortedDictionary<string, string> Inputs, string? Reason, string? IdempotencyKeyValue,
        string? BlockId, RunWindow? Window)
    {
        public SessionOrigin? CreateOrigin(Actor actor)
        {
            var origin = CreateSessionHandler.CreateOrigin(actor, Reason);
            return Window is null ? origin : (origin ?? new(actor.Source, actor.Subject)) with { Window = Window };
        }
    }

    public void Map(IEndpointRouteBuilder routes)
    {
        MapCommandGroup(routes.MapGroup("/api/v1/investigations/{id}/commands"), FindInvestigationParentAsync, "in an investigation");
        MapCommandGroup(routes.MapGroup("/api/v1/executions/{id}/commands"), FindPausedSessionParentAsync, "on the hosts of a paused run");
        MapStandaloneRoutes(routes);
    }

    private void MapCommandGroup(IEndpointRouteBuilder group, Func<HttpContext, bool, ValueTask<CommandParent?>> findParent, string summarySuffix)
    {
        group.MapPost("", context => StartCommandAsync(context, findParent), new RouteDoc($"Run a command or runbook {summarySuffix}")
        {
            Status = 201,
            ResponseType = typeof(SessionView),
            Body = new("CommandOfHandRequest", static body => ReadRequest(body)),
            BodyExample = ExampleBody,
            ErrorCodes = [.. StartErrorCodes],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        group.MapPost("/preview", context => PreviewCommandAsync(context, findParent), new RouteDoc(
            $"Preview a command {summarySuffix}. Returns the plan and required approvals without running anything")
        {
            ResponseType = typeof(PreviewSheet),
            Body = new("CommandOfHandPreview", static body => ReadRequest(body)),
            BodyExample = ExampleBody,
            ErrorCodes =
            [
                ApiError.InvestigationClosed, ApiError.NotPaused, ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand,
                ApiError.CommandsRunning,
            ],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static CommandRequestBody ReadRequest(JsonBody body)
    {
        var followUps = body.ReadObjectList(
            "then", "Additional commands to run afterward in the same run. One approval covers all of them", ReadFollowUpCommand);
        var command = ReadCommand(body) with { Then = followUps };
        var shouldShowDiff = body.Flag("diff", "True gives the preview its own step, before the command. False omits it. By default, a change is previewed without a step");
        var isReadOnly = body.Flag("read_only", "Refuse with not_read_only unless every command is proven to only read") == true;
        if (isReadOnly) command = command with { IsRollbackDefault = false };
        command = command with { ShouldShowDiff = shouldShowDiff == true && !isReadOnly, RequiresProvenRead = isReadOnly };
        var pauses = body.Flag("pause_on_failure", "Pause at a failed command instead of ending the run, unless a guard or a failed test rolls it back");
        var isHostByHost = body.Flag("host_by_host", "If all commands have the same hosts, finish them on one host before starting on the next");
        command = command with { DeclinesDiff = shouldShowDiff == false, PausesOnFailure = pauses == true, IsHostByHost = isHostByHost == true };
        if (command.Then.Length >= AdHocCommand.MaxCommandsPerSession)
            body.Fail("then", $"must have at most {AdHocCommand.MaxCommandsPerSession - 1} items");
        var runbookId = RunbookIds.Normalize(body.ReadName("runbook_id", "The ID of a saved runbook to run instead of a command", MaxNameLength));
        if (string.IsNullOrWhiteSpace(command.Text) == runbookId is null) body.Fail("command",
            "is required unless 'runbook_id' is set; specify only one of the two");
        if (runbookId is not null && (command.Cluster ?? command.Namespace) is not null)
            body.Fail("cluster", "cannot be combined with 'runbook_id', because a runbook selects its own cluster and namespace");
        if (runbookId is not null && command is not { Database: null, MaxRows: null })
            body.Fail("database", "cannot be combined with 'runbook_id', because a runbook selects its own database and limits");
        if (runbookId is not null && command.Target is not null)
            body.Fail(TargetReference.Field, "cannot be combined with 'runbook_id', because a runbook selects its own targets");
        var blockId = body.ReadName(
            "block", "The ID of the notebook block that the command is for. The command then runs in the block's shell, with the variables and "
                + "working directory of earlier blocks", MaxNameLength);
        if (blockId is not null && (runbookId is not null || !followUps.IsEmpty)) body.Fail("block", "cannot be combined with 'runbook_id' or 'then'");
        if (blockId is not null && command.Folder is not null) body.Fail("folder", "cannot be combined with 'block'");
        if (blockId is not null && command.Shell is not null) body.Fail("shell", "cannot be combined with 'block'");
        if (isReadOnly && (runbookId ?? blockId) is not null) body.Fail("read_only", "cannot be combined with 'runbook_id' or 'block'");
        var window = RunWindowReader.ReadWindow(body);
        if (window is not null && (blockId is not null || runbookId is not null || command is not { Shell: null, Copy: null }))
            body.Fail("start_at", "is only for plain commands");
        if ((window is not null || blockId is not null) && command.GetAllCommands().Any(each => each.Secrets is not null))
            body.Fail("secrets", "cannot be combined with 'start_at' or 'block'");
        FileCopyRequestReader.CheckCombination(body, command, hasBlock: blockId is not null);
        command = WrappedCommandReader.ReadInto(command, body, isTyped: (runbookId ?? blockId) is null);
        return new(
            runbookId is null ? command : null, runbookId, PlanRequestReader.ReadInputs(body),
            body.ReadMaskedString("reason", "The reason for the command (shown to approvers)", SessionOrigin.MaxReasonLength),
            IdempotencyKeyReader.ReadFromBody(body), blockId, window);
    }

    private static AdHocCommand ReadFollowUpCommand(JsonBody body)
    {
        var command = ReadCommand(body);
        if (string.IsNullOrWhiteSpace(command.Text)) body.Fail("command", "is required");
        return command;
    }

    private static AdHocCommand ReadCommand(JsonBody body)
    {
        var command = new AdHocCommand(body.ReadString("command", "The shell command to run (at most 32,768 characters), or the SQL if 'database' is set", AdHocCommand.MaxSqlLength) ?? "")
        {
            Hosts = [.. body.ReadNameList(
                "hosts", "Host names or selectors to run the command on. By default, the command runs in a private sandbox on a worker", MaxHosts, MaxNameLength) ?? []],
            Cluster = body.ReadName(
                "cluster", "The Kubernetes cluster that kubectl, oc and helm use (default: the cluster of the investigation or run)", MaxNameLength),
            Namespace = body.ReadName("namespace", "The default Kubernetes namespace. The command cannot change anything outside this namespace", MaxNameLength),
            Database = body.ReadName("database", "The database that receives the command and its rollback as SQL", MaxNameLength),
            Target = body.ReadName(TargetReference.Field, "The cloud that the command uses, as cloud/NAME", TargetReference.MaxLength),
            MaxRows = body.ReadInt32("max_rows", "The number of rows that the SQL can change. If it changes more, nothing is committed", 0, int.MaxValue),
            Cwd = body.ReadString("cwd", "The absolute path of the directory on the hosts in which the command starts", MaxPathLength),
            Become = body.ReadName("become", "The user to run the command as", MaxNameLength),
            Timeout = body.ReadName("timeout", "The command timeout (default: 5m, or 30s for SQL; 1h for a change with the header 'Prefer: attended')", MaxNameLength),
            Rollback = body.ReadString("rollback", "The shell command that rolls back the change, or 'auto' to restore the changed files, services, Kubernetes objects or rows", AdHocCommand.MaxSqlLength),
            IsGuarded = body.Flag("guard", "Have each host run the rollback by itself, unless a new login confirms the change within a minute") == true,
            NoRollback = body.ReadMaskedString("no_rollback", "The reason why the change cannot be rolled back", SessionOrigin.MaxReasonLength),
            Shell = ShellLineReader.Read(body),
        };
        command = LimitLength(body, command);
        var infersRollback = body.Flag("infer_rollback", "Without 'rollback', roll back a failed change on hosts in every environment, and not only in prod. Default: true with 'shell'")
            ?? command is { Shell: not null, NoRollback: null };
        command = command with { IsRollbackDefault = infersRollback && command.Rollback is null };
        command = FileEditReader.ReadInto(InteractiveCommandRules.AddConfirmations(command), body);
        if (command is { Cwd: not null, Hosts.IsEmpty: true }) body.Fail("cwd", "requires 'hosts'");
        if (command is { Rollback: not null, NoRollback: not null }) body.Fail("no_rollback", "cannot be combined with a rollback");
        command = KubeCommandReader.ReadInto(FileCopyRequestReader.AddCopy(body, SqlSecretsReader.ReadInto(command, body)), body);
        return CommandFolderReader.ReadInto(command, body);
    }

    /// <summary>Only SQL can be long. A text that is refused is dropped, so that nothing analyzes it.</summary>
    private static AdHocCommand LimitLength(JsonBody body, AdHocCommand command)
    {
        const int Limit = AdHocCommand.MaxTextLength;
        if (command is { Database: not null } or { Text.Length: <= Limit, Rollback: null or { Length: <= Limit } })
            return command;

        body.Fail(command.Text.Length > Limit ? "command" : "rollback", $"must have at most {Limit} characters");
        return command with { Text = "true", Rollback = null };
    }

    private async Task StartCommandAsync(HttpContext context, Func<HttpContext, bool, ValueTask<CommandParent?>> findParent)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, maxBytes: MaxBodyBytes);
        if (body is null) return;
        var request = ReadRequest(body);
        var key = IdempotencyKeyReader.ReadFromRequest(context, body, request.IdempotencyKeyValue);
        // A command that is refused as unproven leaves no record, so its author joins only once it can start.
        var joinsLater = request.Command is { RequiresProvenRead: true };
        if (!await body.ValidateOrWriteProblemAsync(context) || await RejectIfUnsafeAsync(context, request)
            || await findParent(context, !joinsLater) is not { } parent)
            return;
        var planRequest = await BuildPlanRequestOrWriteProblemAsync(
            context, actor, parent, request with { IdempotencyKeyValue = key }, false);
        if (planRequest is null) return;
        var startRequest = new SessionStartRequest(planRequest)
        {
            Origin = request.CreateOrigin(actor),
            ParentId = parent.Id,
            IsReadOnly = parent.IsPausedSession,
            OpenInvestigation = joinsLater && parent.Stored is { } stored ? _ => AddParticipantAsync(context, actor, stored) : null,
        };
        await createEndpoints.StartSessionAsync(context, startRequest, key is null
            ? null
            : new(key, body.ComputeDigest(), $"POST {context.Request.Path}"));
    }

    private async Task<EditResult<Investigation>> AddParticipantAsync(HttpContext context, Actor actor, StoredInvestigation stored)
    {
        await service.AddParticipantAsync(actor, TerminalReader.Read(context), stored, context.RequestAborted);
        return new(stored.Investigation);
    }

    private async Task PreviewCommandAsync(HttpContext context, Func<HttpContext, bool, ValueTask<CommandParent?>> findParent)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, maxBytes: MaxBodyBytes);
        if (body is null) return;
        var request = ReadRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await RejectIfUnsafeAsync(context, request, isPreview: true)) return;
        if (await findParent(context, false) is { } parent
            && await BuildPlanRequestOrWriteProblemAsync(context, actor, parent, request, true) is { } planRequest)
            await previewEndpoints.WritePreviewAsync(context, planRequest, parent.IsPausedSession);
    }

    private async ValueTask<bool> RejectIfUnsafeAsync(HttpContext context, CommandRequestBody request, bool isPreview = false)
    {
        if (request.Command is not { } command) return false;
        var refusal = CommandSecretValidator.CheckForSecrets(command, redaction) ?? FileEditReader.Check(command, redaction);
        // In a notebook's block, a mask is a placeholder that gets its value later.
        if (request.BlockId is null)
            refusal ??= CommandMaskValidator.CheckForMasks(command, redaction) ?? InteractiveCommandRules.Check(command);
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        refusal ??= FileCopyRequestReader.CheckCaller(command, actor);
        refusal ??= await KubeSecretValidator.CheckAsync(actor, command, copies, context.RequestAborted);
        // A client previews an upload before it sends the content.
        if (!isPreview)
            refusal ??= await copies.CheckUploadsAsync(actor, command, context.RequestAborted);
        if (refusal is null) return false;
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return true;
    }

    private async ValueTask<PlanRequest?> BuildPlanRequestOrWriteProblemAsync(
        HttpContext context, Actor actor, CommandParent parent, CommandRequestBody request, bool isPreview)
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
                    actor, stored, blockId, command, request.IdempotencyKeyValue, isPreview, context.RequestAborted),
            };
            if (prepared.Refusal is { } refusal)
            {
                await ProblemResponseWriter.WriteAsync(context, refusal);
                return null;
            }

            command = prepared.Item;
        }

        return await AddStoredDataOrWriteProblemAsync(context, new()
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

    private async ValueTask<PlanRequest?> AddStoredDataOrWriteProblemAsync(HttpContext context, PlanRequest request)
    {
        if (request.Command is not { } command) return request;
        var loaded = await folders.LoadAsync(request.Actor.Tenant, command, context.RequestAborted);
        if (loaded.Item is { } withFolders && command.GetAllCommands().Any(line => line.Shell is not null))
            loaded = await shells.LoadStatesAsync(request.Actor, withFolders);
        if (loaded.Refusal is not { } refusal) return request with { Command = loaded.Item };
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }

    private static AdHocCommand? ApplyPreferences(HttpContext context, AdHocCommand? command)
    {
        var preferences = context.Request.Headers.GetCommaSeparatedValues("Prefer");
        var isAttended = preferences.Contains(CommandStreamNames.AttendedPreference, StringComparer.OrdinalIgnoreCase);
        var inlines = preferences.Contains(CommandStreamNames.InlinePreviewsPreference, StringComparer.OrdinalIgnoreCase);
        var asks = preferences.Contains(CommandStreamNames.HealthPreference, StringComparer.OrdinalIgnoreCase);
        return command is null ? null : command with { IsAttended = isAttended, InlinesPreviews = inlines, AsksWhenUnhealthy = asks };
    }

    private async ValueTask<CommandParent?> FindInvestigationParentAsync(HttpContext context, bool isStarting)
    {
        var stored = await investigations.FindOpenOrWriteProblemAsync(context);
        if (stored is null) return null;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        if (InvestigationService.RefuseIfPersonal(stored.Investigation, actor) is { } refusal)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return null;
        }

        if (isStarting) await AddParticipantAsync(context, actor, stored);
        return ToParent(stored);
    }

    private static CommandParent ToParent(StoredInvestigation stored)
    {
        var investigation = stored.Investigation;
        return new(investigation.InvestigationId, investigation.TicketId, investigation.EnvironmentProfile, default) { Stored = stored };
    }

    private async ValueTask<CommandParent?> FindPausedSessionParentAsync(HttpContext context, bool isStarting)
    {
        var session = await sessions.GetViewOrWriteNotFoundAsync(context);
        if (session is null) return null;
        if (PausedSessionCommandRules.RefuseUnlessPaused(session) is not { } refusal)
            return new(session.SessionId, session.TicketId, session.EnvironmentProfile, PausedSessionCommandRules.ListHosts(session))
            {
                Targets = PausedSessionCommandRules.ListNamedTargets(session),
            };
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }
}
