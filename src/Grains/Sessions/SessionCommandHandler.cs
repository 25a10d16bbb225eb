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
    SessionEffects effects,
    SessionDispatch dispatch,
    SessionTargetLocks targets,
    IAuditLog auditLog
)
{
    /// <summary>
    /// Creates the session. A worker is requested first, so that creation, queueing and assignment are committed in one append. An unused
    /// worker offer is withdrawn.
    /// </summary>
    public async Task<SessionReply> Create(CreateSession create)
    {
        using var span = SessionSpans.Create(create, context.Id);
        if (span is not null) create = create with { Traceparent = span.Id };
        var decisionContext = stored.Now(create.Actor.Subject, create.Actor.Tenant);
        var decision = SessionMachine.Decide(stored.Current, new SessionInput.Asked(create), decisionContext);
        if (decision is not Decision.Accepted created) return await Commit(create, decision);
        var (session, events) = (created.Session, created.Events);
        if (
            session.Placement.Kind == PlacementKind.Seeking
            && await dispatch.Request(session) is { } offer
            && SessionMachine.Decide(session, offer, decisionContext with { By = "system" }) is Decision.Accepted assigned
        )
            (session, events) = (assigned.Session, [.. events, .. assigned.Events]);
        var reply = await Commit(create, new Decision.Accepted(session, events));
        if (reply.Refusal is null && !reply.Replayed) return reply;

        // Withdraw only once the outcome of the commit is known. If the session was stored, it owns the worker slot.
        dispatch.WithdrawLater(session);
        await dispatch.WithdrawUncreated();
        return reply;
    }

    /// <summary>Executes any command other than creating the session.</summary>
    public async Task<SessionReply> Execute(SessionCommand command) =>
        await Commit(command, await targets.Decide(new SessionInput.Asked(command), stored.Now(command.Actor.Subject)));

    /// <summary>Commits a decision and returns the reply for the caller.</summary>
    public async Task<SessionReply> Commit(SessionCommand command, Decision decision)
    {
        switch (decision)
        {
            case Decision.NoOp:
                return Reply();
            case Decision.Refused refused:
                return await Refuse(command, refused.Refusal);
            case Decision.Accepted accepted:
                var extras = new CommitExtras { By = command.Actor.Subject, Action = SessionNotices.Action(command), Command = command };
                var outcome = await stored.Commit(accepted.Session, accepted.Events, extras);
                if (outcome != AppendOutcome.Committed) return await NotCommitted(command, outcome, extras.Result);
                await effects.Apply();
                // Reply with the state that this command produced, so that a retry with the same idempotency key gets an identical reply.
                return Reply(of: accepted.Session);
            default:
                throw new InvalidOperationException($"{command.GetType().Name} cannot be answered with {decision.GetType().Name}");
        }
    }

    /// <summary>Writes audit entries that are not part of a commit. Returns false if the store is unavailable.</summary>
    public async Task<bool> Audit(ImmutableArray<AuditEntry> entries)
    {
        try
        {
            foreach (var entry in entries) await auditLog.Write(entry, CancellationToken.None);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.AuditFailed(context.Log, e, context.Id);
            return false;
        }
    }

    /// <summary>Creates a reply from <paramref name="of"/>, or from the current session if that is null.</summary>
    public SessionReply Reply(Refusal? refusal = null, bool replayed = false, Session? of = null) =>
        new()
        {
            View = (of ?? stored.Current) is { } session ? SessionViews.Of(session) : null,
            Refusal = refusal,
            Replayed = replayed,
            Traceparent = (of ?? stored.Current)?.Traceparent,
        };

    public SessionReply Unavailable() => Reply(StoreRefusal);

    /// <summary>The refusal that is returned while the store is unavailable.</summary>
    public static Refusal StoreRefusal => Refusal.Of(ApiError.Unavailable, "the database is temporarily unavailable; try again");

    private async Task<SessionReply> NotCommitted(SessionCommand command, AppendOutcome outcome, AppendResult result)
    {
        switch (outcome)
        {
            case AppendOutcome.TicketBusy:
                var busy = Refusal.Of(ApiError.TicketBusy, "the ticket already has an active run");
                return await Refuse(command, result.Other is { } other ? busy.With("session_id", other.ToString()) : busy);
            case AppendOutcome.KeyUsed when result.Earlier is { } earlier && command.Idempotency is { } mark:
                return earlier.BodyDigest == mark.BodyDigest && earlier.Route == mark.Route
                    ? Reply(replayed: true)
                    : await Refuse(
                        command, Refusal.Of(ApiError.IdempotencyKeyReused, "the idempotency key was already used with a different request body"));
            case AppendOutcome.Conflict:
                return Reply(Refusal.Of(ApiError.Unavailable, "another server changed the run at the same time; try again"));
            default:
                return Unavailable();
        }
    }

    /// <summary>Writes an audit entry for the refused command and returns the refusal.</summary>
    private async Task<SessionReply> Refuse(SessionCommand command, Refusal refusal)
    {
        var entry = SessionNotices.Refused(
            context.Id,
            command.Actor.Tenant,
            command.Actor.Subject,
            stored.Now("").Now,
            command.TraceId,
            SessionNotices.Action(command),
            refusal.Code,
            refusal.Detail,
            command.Actor.Ip
        );
        return await Audit([entry]) ? Reply(refusal) : Unavailable();
    }
}
