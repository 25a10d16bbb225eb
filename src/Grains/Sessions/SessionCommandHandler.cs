using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Executes user commands on a session: decides, commits, and replies with the updated session or a refusal.</summary>
internal sealed class SessionCommandHandler(
    SessionContext context,
    StoredSession stored,
    SessionEffectRunner effects,
    SessionDispatchClient dispatch,
    SessionTargetLocks targets,
    IAuditLog auditLog,
    SessionChangeLookupRunner lookups
)
{
    /// <summary>Whether the current command asked for the brief form. Commands do not interleave, so one value is enough.</summary>
    public bool WantsBriefReply { get; set; }

    /// <summary>
    /// Creates the session. A worker is requested first, so that creation, queueing and assignment are committed in one append. An unused
    /// worker offer is withdrawn.
    /// </summary>
    public async Task<SessionReply> CreateNewSessionAsync(CreateSession command)
    {
        if (!await stored.TryLoadFoldersAsync(command)) return CreateUnavailableReply();
        using var span = SessionTracer.StartCreationSpan(command, context.Id);
        if (span is not null) command = command with { Traceparent = span.Id };
        var decisionContext = stored.CreateDecisionContext(command.Actor.Subject, command.Actor.Tenant);
        var decision = SessionMachine.HandleInput(stored.Current, new SessionInput.CommandReceived(command), decisionContext);
        if (decision is not SessionDecision.Accepted created)
            return await CommitDecisionAsync(command, decision);
        var (session, events) = (created.Session, created.Events);
        if (
            session.Placement.Kind == PlacementKind.Seeking
            && await dispatch.RequestWorkerAsync(session) is { } offer
            && SessionMachine.HandleInput(session, offer, decisionContext with { ActorSubject = "system" }) is SessionDecision.Accepted assigned
        )
            (session, events) = (assigned.Session, [.. events, .. assigned.Events]);
        var reply = await CommitDecisionAsync(command, new SessionDecision.Accepted(session, events));
        if (reply.Refusal is null && !reply.Replayed) return reply;

        // Withdraw only once the outcome of the commit is known. If the session was stored, it owns the worker slot.
        dispatch.ScheduleWithdrawal(session);
        await dispatch.WithdrawIfNotCreatedAsync();
        return reply;
    }

    /// <summary>Executes any command other than creating the session.</summary>
    public async Task<SessionReply> ExecuteCommandAsync(SessionCommand command) =>
        await lookups.CreateCommandContextAsync(command) is { } decisionContext
            ? await CommitDecisionAsync(command, await targets.DecideWithLocksAsync(new SessionInput.CommandReceived(command), decisionContext))
            : CreateUnavailableReply();

    /// <summary>Commits a decision and returns the reply for the caller.</summary>
    public async Task<SessionReply> CommitDecisionAsync(SessionCommand command, SessionDecision decision)
    {
        switch (decision)
        {
            case SessionDecision.NoOp:
                return CreateReply();
            case SessionDecision.Refused refused:
                return await RefuseCommandAsync(command, refused.Refusal);
            case SessionDecision.Accepted accepted:
                var extras = new SessionCommitContext
                {
                    By = command.Actor.Subject,
                    Action = SessionAuditBuilder.GetAuditAction(
                    command),
                    Command = command
                };
                var outcome = await stored.CommitEventsAsync(accepted.Session, accepted.Events, extras);
                if (outcome != AppendOutcome.Committed) return await HandleCommitFailureAsync(command, outcome, extras.Result);
                await effects.ApplyPendingEffectsAsync();
                // Reply with the state that this command produced, so that a retry with the same idempotency key gets an identical reply.
                return CreateReply(snapshot: accepted.Session);
            default:
                throw new InvalidOperationException($"The command {command.GetType().Name} produced an unexpected result: {decision.GetType().Name}");
        }
    }

    /// <summary>Writes audit entries that are not part of a commit. Returns false if the store is unavailable.</summary>
    public async Task<bool> TryWriteAuditAsync(ImmutableArray<AuditEntry> entries)
    {
        try
        {
            foreach (var entry in entries) await auditLog.WriteEntryAsync(entry, CancellationToken.None);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogAuditFailed(context.Log, e, context.Id);
            return false;
        }
    }

    /// <summary>Creates a reply from <paramref name="snapshot"/>, or from the current session if that is null.</summary>
    public SessionReply CreateReply(Refusal? refusal = null, bool replayed = false, Session? snapshot = null) =>
        new()
        {
            View = (snapshot ?? stored.Current) is not { } session ? null
                : WantsBriefReply ? new SessionSnapshot(session).BuildBriefView()
                : SessionViewBuilder.BuildSessionView(session),
            Refusal = refusal,
            Replayed = replayed,
            Traceparent = (snapshot ?? stored.Current)?.Traceparent,
        };

    public SessionReply CreateUnavailableReply() => CreateReply(StoreUnavailableRefusal);

    /// <summary>The refusal that is returned while the store is unavailable.</summary>
    public static Refusal StoreUnavailableRefusal => Refusal.Create(ApiError.Unavailable, "the database is temporarily unavailable; try again");

    private async Task<SessionReply> HandleCommitFailureAsync(SessionCommand command, AppendOutcome outcome, AppendResult result)
    {
        switch (outcome)
        {
            case AppendOutcome.TicketBusy:
                var busy = Refusal.Create(ApiError.TicketBusy, "the ticket already has an active run");
                return await RefuseCommandAsync(command, result.OtherSession is { } other ? busy.WithExtra("session_id", other.ToString()) : busy);
            case AppendOutcome.KeyUsed when result.EarlierRequest is { } earlier && command.Idempotency is { } mark:
                return earlier.BodyDigest == mark.BodyDigest && earlier.Route == mark.Route
                    ? CreateReply(replayed: true)
                    : await RefuseCommandAsync(
                        command, Refusal.Create(ApiError.IdempotencyKeyReused, "the idempotency key was already used with a different request body"));
            case AppendOutcome.Conflict:
                return CreateReply(Refusal.Create(ApiError.Unavailable, "another server changed the run at the same time; try again"));
            default:
                return CreateUnavailableReply();
        }
    }

    /// <summary>Writes an audit entry for the refused command and returns the refusal.</summary>
    private async Task<SessionReply> RefuseCommandAsync(SessionCommand command, Refusal refusal)
    {
        var entry = SessionAuditBuilder.CreateRefusalAuditEntry(
            context.Id,
            command.Actor.Tenant,
            command.Actor.Subject,
            stored.CreateDecisionContext("").Now,
            command.TraceId,
            SessionAuditBuilder.GetAuditAction(command),
            refusal.Code,
            refusal.Detail,
            command.Actor.Ip
        );
        return await TryWriteAuditAsync([entry]) ? CreateReply(refusal) : CreateUnavailableReply();
    }
}
