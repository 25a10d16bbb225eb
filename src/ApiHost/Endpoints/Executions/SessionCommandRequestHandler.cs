using Cavra.Actors.ApiHost.Endpoints.SinglePerson;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Handles commands on a session: approve, directive, answer, pause, cancel and rollback. Each command responds with the updated session.
/// </summary>
internal sealed class SessionCommandRequestHandler(
    IGrainFactory grains, RequestSessionResolver sessionResolver, IdempotentRequestExecutor idempotentRequests,
    ServiceAccountAuthorizer accountLimits, VoteAuthorizer voteAuthorizer, DeniedRequestAuditor audit,
    RunAuthorizer access, ConfirmationLinkService confirmations)
{
    private const int MaxReasonLength = 2000;
    private const int MaxNameLength = 200;
    private static readonly DictionaryShape ValueShape = new(
        "Values for the fields that the step asks for, keyed by name", new CommandArgumentShape("", int.MaxValue), int.MaxValue);

    public static DecideStep ReadVoteCommand(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.ReadInt32("step_number",
            "The step number. If the approval covers several steps, specify any one of them", int.MinValue, int.MaxValue, required: true) ?? 0,
        Approved = body.Flag("approved", "Set to true to approve or false to reject", required: true) ?? false,
        Notes = body.ReadMaskedString("notes", "A comment", MaxReasonLength),
        ApproverRole = body.ReadName("approver_role", "The role to use for your approval or rejection. You must have this role", MaxNameLength),
        ApprovalId = body.ReadName("approval_id", "The ID of the approval task that you reviewed", MaxNameLength) is { } id
            ? new ApprovalId(id)
            : null,
        Digest = body.ReadName("digest", "The digest (hash) of the steps that you reviewed, as shown in the approval", MaxNameLength),
        ExtendsGrant = body.Flag("extend_grant", "Approves the request's 'grant_extension', by default for one hour") == true,
        GrantSeconds = body.ReadInt32("grant_seconds",
            "Approves the request's 'grant_scope' for this period. Without it, later reads are not approved, and future runs get the requested period",
            1, GrantedRuns.MaxSeconds),
    };

    public static GiveDirective ReadDirectiveCommand(JsonBody body, Actor actor) =>
        new(body.OneOf<DirectiveKind>("directive", "The action to take", required: true) ?? default, ReadReason(body))
        {
            Actor = actor,
            FailIfRejected = body.Flag("fail_if_rejected", "If true, 'resume' fails instead of skipping a rejected step (default: false)") ?? false,
        };

    public static AnswerStep ReadAnswerCommand(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.ReadInt32("step_number", "The number of the manual step", int.MinValue, int.MaxValue, required: true) ?? 0,
        QuestionId = body.ReadInt32("question_id", "The ID of the question being answered (the run's 'question_id'). The answer is rejected if a different question is open", 1, int.MaxValue),
        Answer = body.ReadString("answer", "One of the allowed answers. Optional if the step allows only one answer", 100),
        Values = ReadAnswerValues(body),
        CouldNot = body.ReadMaskedString("could_not", "The reason why the step could not be completed", MaxReasonLength),
        Notes = body.ReadMaskedString("notes", "An optional comment", MaxReasonLength),
    };

    public static PauseSession ReadPauseCommand(JsonBody body, Actor actor) => new(ReadReason(body))
    {
        Actor = actor,
        When = body.OneOf<PauseAt>("when",
            "When to pause: 'step' waits for the current step to finish on the hosts where it is running, 'host' waits for those hosts "
                + "to finish all their steps, and 'now' pauses immediately") ?? PauseAt.Step,
    };

    public static CancelSession ReadCancelCommand(JsonBody body, Actor actor) => new(ReadReason(body))
    {
        Actor = actor,
        OnlyBeforeChanges = body.Flag("only_before_changes", "Refuse with 'not_awaiting_approval' if the run has started a change") == true,
    };

    public static TakeOverLocks ReadTakeoverCommand(JsonBody body, Actor actor)
    {
        var isConfirmed = body.Flag("confirm_ended", "Confirms that the paused run's command has ended. Required if its outcome is unknown");
        return new(ReadReason(body), isConfirmed ?? false) { Actor = actor };
    }

    public static RollBackSession ReadRollbackCommand(JsonBody body, Actor actor) =>
        new(body.ReadInt32("step_number", "Roll back only this step", int.MinValue, int.MaxValue), ReadReason(body))
        {
            Actor = actor,
            AcceptedConflictId = body.ReadName("restore_anyway",
                "The 'conflict_id' of the paused run's rollback directive. The rollback then overwrites the changes that its output showed", MaxNameLength),
        };

    /// <summary>Reads a command from the request body, authorizes it and executes it on the session.</summary>
    public async Task<ApiResult<SessionView>> ExecuteCommandAsync(HttpContext context, Func<JsonBody, Actor, SessionCommand> readCommand)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<SessionView>.ProblemWritten;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        var idempotency = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        var trace = RequestTrace.GetOrCreate(context);
        var isBrief = ViewParameter.IsBrief(context);
        var command = readCommand(body, actor) with { Idempotency = idempotency, TraceId = trace.TraceId, Traceparent = trace.Traceparent };
        if (!await body.ValidateOrWriteProblemAsync(context) || !await ViewParameter.ValidateOrWriteProblemAsync(context))
            return ApiResult<SessionView>.ProblemWritten;
        // Enforce tenant isolation here as well, before the command reaches the session grain.
        var session = await (isBrief
            ? sessionResolver.GetBriefViewOrWriteNotFoundAsync(context)
            : sessionResolver.GetViewOrWriteNotFoundAsync(context));
        if (session is null) return ApiResult<SessionView>.ProblemWritten;
        if (accountLimits.CheckScope(actor, session.RunbookId, session.Environment) is { } outside)
            return outside;

        if (command is DecideStep vote)
        {
            var authorizedVote = await AuthorizeOrWriteProblemAsync(context, vote, session);
            if (authorizedVote is null) return ApiResult<SessionView>.ProblemWritten;
            command = authorizedVote;
        }

        if (command is TakeOverLocks takeover)
        {
            var authorizedTakeover = await AuthorizeOrWriteProblemAsync(context, takeover, session);
            if (authorizedTakeover is null) return ApiResult<SessionView>.ProblemWritten;
            command = authorizedTakeover;
        }

        return await SendCommandAsync(context, session.SessionId, command with { WantsBriefReply = isBrief });
    }

    private async Task<ApiResult<SessionView>> SendCommandAsync(HttpContext context, SessionId session, SessionCommand command)
    {
        var result = ApiResult<SessionView>.ProblemWritten;
        await idempotentRequests.ExecuteOrReplayAsync(context, command.Actor.Tenant, command.Idempotency, checkStoreFirst: true, async writeRefusal =>
        {
            var reply = await grains.GetGrain<IExecutionSession>(session.Value).ExecuteCommandAsync(command);
            RequestTrace.LinkToSessionTrace(reply.Traceparent);
            if (reply.Refusal is null && !reply.Replayed && reply.View is { } view)
            {
                result = await sessionResolver.AddOutputTailsAsync(context, view);
                return true;
            }

            if (writeRefusal)
                await (reply.Refusal is { } refusal
                    ? ProblemResponseWriter.WriteAsync(context, refusal)
                    : RequestSessionResolver.WriteNotFoundOrArchivedAsync(context));
            return writeRefusal;
        });
        return result;
    }

    /// <summary>Returns the authorized vote, or null after writing an error response.</summary>
    private async ValueTask<DecideStep?> AuthorizeOrWriteProblemAsync(HttpContext context, DecideStep vote, SessionView session)
    {
        var outcome = await confirmations.InterceptVoteAsync(vote, session) ?? await voteAuthorizer.AuthorizeVoteAsync(vote, session);
        if (outcome.Refusal is not { } refusal)
            return outcome.Item;
        // Audit self-approval explicitly. DeniedRequestAuditor skips this error code because the session normally records it.
        if (refusal.Code == ApiError.SelfApproval) await audit.RecordForbiddenAsync(context, vote.Actor, refusal.Code);
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }

    /// <summary>Adds the locks on offer if the caller may cancel all of their runs. Returns null after writing an error response.</summary>
    private async Task<TakeOverLocks?> AuthorizeOrWriteProblemAsync(HttpContext context, TakeOverLocks takeover, SessionView session)
    {
        var why = await grains.GetGrain<IExecutionSession>(session.SessionId.Value).ExplainWaitAsync();
        if (why is not { TakeoverOffers.IsDefault: false }) return takeover;
        foreach (var offer in why.TakeoverOffers)
        {
            var holder = await grains.GetGrain<IExecutionSession>(offer.HeldBySession.Value).GetViewAsync();
            if (holder is null) return takeover;
            var permissions = await access.LoadAsync(holder.TenantId, [holder.SessionId], context.RequestAborted);
            var outside = permissions.CheckControl(takeover.Actor, holder.SessionId)
                ?? accountLimits.CheckScope(takeover.Actor, holder.RunbookId, holder.Environment);
            if (outside is null) continue;
            await ProblemResponseWriter.WriteAsync(context, outside);
            return null;
        }

        return takeover with { Takeovers = why.TakeoverOffers };
    }

    private static ImmutableSortedDictionary<string, string> ReadAnswerValues(JsonBody body)
    {
        var values = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.ReadElement("values", ValueShape) is not { } valuesObject)
            return values.ToImmutable();
        foreach (var value in valuesObject.EnumerateObject())
        {
            if (value.Value.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False)
                values[value.Name] = value.Value.ValueKind == JsonValueKind.String ? value.Value.GetString()! : value.Value.GetRawText();
            else body.Fail("values." + value.Name, "must be a string, number or boolean");
        }

        return values.ToImmutable();
    }

    private static string ReadReason(JsonBody body) => body.ReadMaskedString("reason", "The reason", MaxReasonLength, required: true) ?? "";
}
