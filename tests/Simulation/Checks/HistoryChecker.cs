using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation;

/// <summary>Checks the invariants in docs/internals/invariants.md against the stored data at each commit.</summary>
internal sealed class HistoryChecker(RunContext run)
{
    private readonly Dictionary<string, long> _liveByTicket = [];

    /// <summary>Workers that went offline. Tracked separately because the draining state overwrites the offline state in the store.</summary>
    private readonly HashSet<string> _offline = [];

    /// <summary>Checks a commit on its own, before it is applied.</summary>
    public void Appending(StoredSession session, SessionCommit commit)
    {
        if (session.State is { Ended: true })
            run.Violated("I4", $"session {session.Id} ended as {session.State.State}, then {commit.Events[0].EventType}");
        var previous = session.Events.Count == 0 ? EventChain.ComputeGenesisHash(commit.Tenant, commit.Session) : session.Events[^1].Hash;
        var next = session.LastSeq;
        foreach (var stored in commit.Events)
        {
            if (stored.EventId != ++next) run.Violated("I3", $"session {session.Id}: event {stored.EventId} stands where {next} belongs");
            previous = EventChain.ComputeNextHash(previous, stored);
            if (!previous.AsSpan().SequenceEqual(stored.Hash.AsSpan()))
                run.Violated("I3", $"session {session.Id}: the chain breaks at event {stored.EventId}");
        }
    }

    /// <summary>Records that two activations wrote concurrently and the store accepted only one write.</summary>
    public void Doubled() => run.Reach(Situation.DoubleActivation);

    /// <summary>Checks the session's history after a commit is applied.</summary>
    public void Appended(StoredSession session, SessionCommit commit)
    {
        var state = session.State!;
        var fresh = session.Happened.Skip((int)commit.ExpectedSeq).ToArray();
        run.Note(
            $"session {session.Id}",
            $"{string.Join(", ", commit.Events.Select(Words))} -> {state.State} #{Convert.ToHexStringLower(commit.Events[^1].Hash.AsSpan(0, 3))}"
        );
        InOrder(session, fresh);
        run.Model.Commits(commit);
        Masked(commit, fresh);
        OneLive(session);
        if (commit.Row.IsActive == state.Ended)
            run.Violated("I1", $"session {session.Id} is {state.State} and {(commit.Row.IsActive ? "holds" : "does not hold")} its ticket");
        if (commit.Row.State != state.State)
            run.Violated("I8", $"session {session.Id}: row says {commit.Row.State}, events say {state.State}");
        if (fresh.Any(e => e is MovingEvent { To: not null }) && commit.Audit.IsEmpty)
            run.Violated("I8", $"session {session.Id}: {fresh[0].Type} has no audit row");
        Fences(session);
        ResultsOnce(session, fresh);
        Fits(state);
        foreach (var happened in fresh) SituationsOfEvents.Look(run, session, happened);
    }

    /// <summary>
    /// Checks that event timestamps never decrease or run ahead of true time, regardless of wall-clock changes or which server writes them.
    /// </summary>
    private void InOrder(StoredSession session, SessionEvent[] fresh)
    {
        var now = run.Time.GetUtcNow();
        var at = session.Happened.Count - fresh.Length;
        for (; at < session.Happened.Count; at++)
        {
            var happened = session.Happened[at];
            if (at > 0 && happened.OccurredAt < session.Happened[at - 1].OccurredAt)
                run.Violated("B03", $"session {session.Id}: {happened.Type} is earlier than the event before it");
            if (happened.OccurredAt - run.Sight.ClockSlack(now) > now)
                run.Violated("B03", $"session {session.Id}: {happened.Type} lies {(happened.OccurredAt - now).TotalSeconds:0.000} s ahead");
        }
    }

    public void Changed(Approval? before, Approval after, IReadOnlyList<AuditEntry> audit)
    {
        var id = after.Request.ApprovalId;
        run.Model.Stores(after);
        if (before is { State: not (ApprovalState.Pending or ApprovalState.Notified) })
            run.Violated("I4", $"approval {id} was {before.State}, then {after.State}");
        if (before is not null && before.Request.Digest != after.Request.Digest)
            run.Violated("I2", $"approval {id} changed what it is bound to");
        if (before?.State != after.State && audit.Count == 0)
            run.Violated("I8", $"approval {id} became {after.State} without an audit row");
        var now = run.Time.GetUtcNow();
        if (
            after.State == ApprovalState.Expired
            && before?.State != after.State
            && after.Reason == ApprovalMachine.SlaReason
            && now + run.Sight.ClockSlack(now) < after.Request.ExpiresAt
        )
            run.Violated("C04", $"approval {id} expired {(after.Request.ExpiresAt - now).TotalSeconds:0.0} s early");
        if (after.State == ApprovalState.Approved && after.Votes.Any(v => v.By == after.Request.RequestedBy))
            run.Violated("I2", $"approval {id} has the requester's own vote");
    }

    public void Changed(WorkerRecord record, IReadOnlyList<AuditEntry> audit)
    {
        if (record.State == WorkerState.Idle) _offline.Remove(record.WorkerId.Value);
        if (record is { Registered: true, State: WorkerState.Offline } && _offline.Add(record.WorkerId.Value)) WentOffline(record);
        run.Model.Stores(record);
        if (audit.Count == 0) run.Violated("I8", $"worker {record.WorkerId} became {record.State} without an audit row");
        if (record.State == WorkerState.Offline) run.Reach(Situation.WorkerOffline);
    }

    /// <summary>
    /// Hazards B03 and B04: a worker is marked offline only after 45 s without a heartbeat, and only after a full grace period following a
    /// server start.
    /// </summary>
    private void WentOffline(WorkerRecord record)
    {
        var now = run.Time.GetUtcNow();
        if (run.Sight.IsSplit(now)) return;
        var (grace, slack) = (new WorkerTimingOptions().OfflineTimeout, run.Sight.ClockSlack(now));
        if (record.UpdatedAt - run.Sight.HostUpSince < grace)
            run.Violated(
                "B04",
                $"{record.WorkerId} is held to be offline {(record.UpdatedAt - run.Sight.HostUpSince).TotalSeconds:0.0} s after the host's start"
            );
        if (run.Sight.Workers.GetValueOrDefault(record.WorkerId.Value)?.HeardAt is not { } heard || heard >= record.UpdatedAt - slack)
            return;

        // Use the shorter of the recorded silence and the true silence, because the server's clock may be wrong.
        var silent = record.UpdatedAt < now ? record.UpdatedAt - heard : now - heard;
        if (silent < grace - slack) run.Violated("B03", $"{record.WorkerId} is held to be offline {silent.TotalSeconds:0.0} s after its heartbeat");
    }

    private static string Words(StoredEvent stored) => stored switch
    {
        { StepNumber: { } step } => $"{stored.EventType}({step})",
        { EventType: EventTypes.SessionAssigned } => $"{stored.EventType}({stored.WorkerId})",
        _ => stored.EventType,
    };

    /// <summary>Invariant I7: events, output, audit rows and notifications contain no secrets.</summary>
    private void Masked(SessionCommit commit, SessionEvent[] fresh)
    {
        foreach (var stored in commit.Events) run.Shown($"{stored.EventType} of session {commit.Session}", stored.Payload);
        foreach (var output in fresh.OfType<StepOutput>()) run.Shown($"output of session {commit.Session}", output.Data);
        foreach (var row in commit.Audit) run.Shown($"the audit of session {commit.Session}", row.Detail);
        foreach (var row in commit.Outbox) run.Shown($"a notice of session {commit.Session}", row.PayloadJson);
    }

    /// <summary>Invariant I1: a ticket has at most one active session.</summary>
    private void OneLive(StoredSession session)
    {
        var ticket = session.Static.TicketId;
        if (!session.State!.Ended)
        {
            if (_liveByTicket.TryGetValue(ticket, out var other) && other != session.Id.Value)
                run.Violated("I1", $"{ticket}: sessions {other} and {session.Id} are both live");
            _liveByTicket[ticket] = session.Id.Value;
        }
        else if (_liveByTicket.GetValueOrDefault(ticket) == session.Id.Value)
        {
            _liveByTicket.Remove(ticket);
        }
    }

    /// <summary>Invariant I6: each assignment increments the fence by one.</summary>
    private void Fences(StoredSession session)
    {
        var fence = 0;
        foreach (var assigned in session.Happened.OfType<SessionAssigned>())
            if (assigned.Attempt != ++fence) run.Violated("I6", $"session {session.Id}: fence {assigned.Attempt} follows {fence - 1}");
    }

    /// <summary>Invariant I5: each step attempt ends only once.</summary>
    private void ResultsOnce(StoredSession session, SessionEvent[] fresh)
    {
        foreach (var end in fresh.OfType<RunEnded>())
        {
            if (end is RollbackCompleted or StepFailed { Reason: StepReason.PolicyDenied or StepReason.Rejected }) continue;
            var same = session.Happened.OfType<RunEnded>().Count(e => e is not RollbackCompleted && e.Step == end.Step && e.Attempt == end.Attempt);
            if (same > 1) run.Violated("I5", $"session {session.Id}: step {end.Step} attempt {end.Attempt} ended {same} times");
        }
    }

    private void Fits(Session session)
    {
        Must(session.Approvals.Count(a => a.State.IsOpen()) <= 1, "more than one open gate");
        Must((session.OpenApproval is not null) == (session.State == SessionState.WaitingForApproval), "open gate and state differ");
        var isAskedBack = SessionMachine.FindOpenQuestion(session) is { IsRollback: true };
        Must((session.Rollback is not null) == (session.State == SessionState.Rollback || isAskedBack), "rollback and state differ");
        Must(session.Run is null || session.State is SessionState.Executing or SessionState.Rollback, "a run in a state without runs");
        Must(!session.Ended || session.Placement.Kind == PlacementKind.None, "ended and still placed");
        Must(session.Ended || session.State == SessionState.Paused || SessionMachine.GetNextDeadline(session) is not null, "nothing to wake it");

        void Must(bool holds, string what)
        {
            if (!holds) run.Violated("state", $"session {session.Id} {session.State}: {what}");
        }
    }
}
