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
internal sealed class CommitInvariantChecker(SimulationContext run)
{
    private readonly Dictionary<string, long> _activeSessionByTicket = [];
    private readonly GrantChecker _grants = new(run);

    /// <summary>Workers that went offline. Tracked separately because the draining state overwrites the offline state in the store.</summary>
    private readonly HashSet<string> _offlineWorkers = [];

    public Action Capture() => SimulatedStandby.Capture(_activeSessionByTicket) + SimulatedStandby.Capture(_offlineWorkers);

    /// <summary>Checks a commit on its own, before it is applied.</summary>
    public void CheckBeforeAppend(SimulatedSessionRecord session, SessionCommit commit)
    {
        if (session.State is { Ended: true })
            run.ReportViolation("I4", $"session {session.Id} ended as {session.State.State}, then {commit.Events[0].EventType}");
        var previous = session.Events.Count == 0 ? EventChain.ComputeGenesisHash(commit.Tenant, commit.Session) : session.Events[^1].Hash;
        var next = session.LastSeq;
        foreach (var stored in commit.Events)
        {
            if (stored.EventId != ++next) run.ReportViolation("I3", $"session {session.Id}: event {stored.EventId} stands where {next} belongs");
            previous = EventChain.ComputeNextHash(previous, stored);
            if (!previous.AsSpan().SequenceEqual(stored.Hash.AsSpan()))
                run.ReportViolation("I3", $"session {session.Id}: the chain breaks at event {stored.EventId}");
        }
    }

    /// <summary>Records that two activations wrote concurrently and the store accepted only one write.</summary>
    public void RecordDoubleActivation() => run.RecordSituation(CoverageSituation.DoubleActivation);

    /// <summary>Checks the session's history after a commit is applied.</summary>
    public void CheckAfterAppend(SimulatedSessionRecord session, SessionCommit commit)
    {
        var state = session.State!;
        var newEvents = session.DecodedEvents.Skip((int)commit.ExpectedSeq).ToArray();
        run.AddTimelineEntry(
            $"session {session.Id}",
            $"{string.Join(", ", commit.Events.Select(FormatEvent))} -> {state.State} #{Convert.ToHexStringLower(commit.Events[^1].Hash.AsSpan(0, 3))}"
        );
        foreach (var sent in newEvents.OfType<PolicyDecided>().Where(e => e.AssignmentId is not null))
            run.GroundTruth.Dispatches[new(sent.AssignmentId!.Value, sent.Step!.Value, sent.Attempt, sent.IsRollback)] = sent;
        CheckTimestamps(session, newEvents);
        run.Model.OnSessionCommitted(commit);
        CheckSecretsMasked(commit, newEvents);
        CheckOneActiveSessionPerTicket(session);
        if (commit.Row.IsActive == state.Ended)
            run.ReportViolation("I1", $"session {session.Id} is {state.State} and {(commit.Row.IsActive ? "holds" : "does not hold")} its ticket");
        if (commit.Row.State != state.State)
            run.ReportViolation("I8", $"session {session.Id}: row says {commit.Row.State}, events say {state.State}");
        if (newEvents.Any(e => e is MovingEvent { To: not null }) && commit.Audit.IsEmpty)
            run.ReportViolation("I8", $"session {session.Id}: {newEvents[0].Type} has no audit row");
        CheckFenceSequence(session);
        CheckOneResultPerAttempt(session, newEvents);
        CheckStateConsistency(state);
        foreach (var sessionEvent in newEvents) RestrictionChecker.CheckEvent(run, session, sessionEvent);
        foreach (var sessionEvent in newEvents) FlowChecker.CheckEvent(run, session, sessionEvent);
        foreach (var sessionEvent in newEvents) _grants.CheckEvent(session, sessionEvent);
        foreach (var sessionEvent in newEvents) EventSituationClassifier.RecordSituations(run, session, sessionEvent);
    }

    /// <summary>
    /// Checks that event timestamps never decrease or run ahead of true time, regardless of wall-clock changes or which server writes them.
    /// </summary>
    private void CheckTimestamps(SimulatedSessionRecord session, SessionEvent[] newEvents)
    {
        var now = run.Time.GetUtcNow();
        var index = session.DecodedEvents.Count - newEvents.Length;
        for (; index < session.DecodedEvents.Count; index++)
        {
            var sessionEvent = session.DecodedEvents[index];
            if (index > 0 && sessionEvent.OccurredAt < session.DecodedEvents[index - 1].OccurredAt)
                run.ReportViolation("B03", $"session {session.Id}: {sessionEvent.Type} is earlier than the event before it");
            if (sessionEvent.OccurredAt - run.GroundTruth.GetClockTolerance(now) > now)
                run.ReportViolation("B03", $"session {session.Id}: {sessionEvent.Type} lies {(sessionEvent.OccurredAt - now).TotalSeconds:0.000} s ahead");
        }
    }

    public void CheckApprovalChange(Approval? before, Approval after, IReadOnlyList<AuditEntry> audit)
    {
        var id = after.Request.ApprovalId;
        run.Model.OnApprovalStored(after);
        if (before is { State: not (ApprovalState.Pending or ApprovalState.Notified) })
            run.ReportViolation("I4", $"approval {id} was {before.State}, then {after.State}");
        if (before is not null && before.Request.Digest != after.Request.Digest)
            run.ReportViolation("I2", $"approval {id} changed what it is bound to");
        if (before?.State != after.State && audit.Count == 0)
            run.ReportViolation("I8", $"approval {id} became {after.State} without an audit row");
        var now = run.Time.GetUtcNow();
        if (
            after.State == ApprovalState.Expired
            && before?.State != after.State
            && after.Reason == ApprovalMachine.SlaReason
            && now + run.GroundTruth.GetClockTolerance(now) < after.Request.ExpiresAt
        )
            run.ReportViolation("C04", $"approval {id} expired {(after.Request.ExpiresAt - now).TotalSeconds:0.0} s early");
        if (after.State == ApprovalState.Approved && after.Votes.Any(v => v.By == after.Request.RequestedBy))
            run.ReportViolation("I2", $"approval {id} has the requester's own vote");
    }

    public void CheckWorkerChange(WorkerRecord record, IReadOnlyList<AuditEntry> audit)
    {
        if (record.State == WorkerState.Idle) _offlineWorkers.Remove(record.WorkerId.Value);
        if (record is { Registered: true, State: WorkerState.Offline } && _offlineWorkers.Add(record.WorkerId.Value)) CheckOfflineTiming(record);
        run.Model.OnWorkerStored(record);
        if (audit.Count == 0) run.ReportViolation("I8", $"worker {record.WorkerId} became {record.State} without an audit row");
        if (record.State == WorkerState.Offline) run.RecordSituation(CoverageSituation.WorkerOffline);
    }

    /// <summary>
    /// Hazards B03 and B04: a worker is marked offline only after 45 s without a heartbeat, and only after a full grace period following a
    /// server start.
    /// </summary>
    private void CheckOfflineTiming(WorkerRecord record)
    {
        var now = run.Time.GetUtcNow();
        if (run.GroundTruth.IsSplitBrain(now)) return;
        var (grace, slack) = (new WorkerTimingOptions().OfflineTimeout, run.GroundTruth.GetClockTolerance(now));
        if (record.UpdatedAt - run.GroundTruth.ServerUpSince < grace)
            run.ReportViolation(
                "B04",
                $"{record.WorkerId} is held to be offline {(record.UpdatedAt - run.GroundTruth.ServerUpSince).TotalSeconds:0.0} s after the host's start"
            );
        if (run.GroundTruth.Workers.GetValueOrDefault(record.WorkerId.Value)?.LastHeartbeatAt is not { } lastHeartbeat
            || lastHeartbeat >= record.UpdatedAt - slack)
            return;

        // Use the shorter of the recorded silence and the true silence, because the server's clock may be wrong.
        var silence = record.UpdatedAt < now ? record.UpdatedAt - lastHeartbeat : now - lastHeartbeat;
        if (silence < grace - slack) run.ReportViolation("B03", $"{record.WorkerId} is held to be offline {silence.TotalSeconds:0.0} s after its heartbeat");
    }

    private static string FormatEvent(StoredEvent stored) => stored switch
    {
        { StepNumber: { } step } => $"{stored.EventType}({step})",
        { EventType: EventTypes.SessionAssigned } => $"{stored.EventType}({stored.WorkerId})",
        _ => stored.EventType,
    };

    /// <summary>Invariant I7: events, output, audit rows and notifications contain no secrets.</summary>
    private void CheckSecretsMasked(SessionCommit commit, SessionEvent[] newEvents)
    {
        foreach (var stored in commit.Events) run.CheckForSecrets($"{stored.EventType} of session {commit.Session}", stored.Payload);
        foreach (var output in newEvents.OfType<StepOutput>()) run.CheckForSecrets($"output of session {commit.Session}", output.Data);
        foreach (var row in commit.Audit) run.CheckForSecrets($"the audit of session {commit.Session}", row.Detail);
        foreach (var row in commit.Outbox) run.CheckForSecrets($"a notice of session {commit.Session}", row.PayloadJson);
    }

    /// <summary>Invariant I1: a ticket has at most one active session.</summary>
    private void CheckOneActiveSessionPerTicket(SimulatedSessionRecord session)
    {
        var ticket = session.Static.TicketId;
        if (!session.State!.Ended)
        {
            if (_activeSessionByTicket.TryGetValue(ticket, out var other) && other != session.Id.Value)
                run.ReportViolation("I1", $"{ticket}: sessions {other} and {session.Id} are both live");
            _activeSessionByTicket[ticket] = session.Id.Value;
        }
        else if (_activeSessionByTicket.GetValueOrDefault(ticket) == session.Id.Value)
        {
            _activeSessionByTicket.Remove(ticket);
        }
    }

    /// <summary>Invariant I6: each assignment increments the fence by one.</summary>
    private void CheckFenceSequence(SimulatedSessionRecord session)
    {
        var fence = 0;
        foreach (var sessionEvent in session.DecodedEvents)
        {
            if (sessionEvent is SessionDirective { Directive: SessionDirective.Reconcile })
                fence = LostCommitRules.SkipLostFences(fence, sessionEvent.OccurredAt - session.State!.CreatedAt);
            if (sessionEvent is SessionAssigned assigned && assigned.Attempt != ++fence)
                run.ReportViolation("I6", $"session {session.Id}: fence {assigned.Attempt} follows {fence - 1}");
        }
    }

    /// <summary>Invariant I5: each step attempt ends only once.</summary>
    private void CheckOneResultPerAttempt(SimulatedSessionRecord session, SessionEvent[] newEvents)
    {
        foreach (var end in newEvents.OfType<RunEnded>())
        {
            if (end is RollbackCompleted or StepFailed { Reason: StepReason.PolicyDenied or StepReason.Rejected }) continue;
            var resultCount = session.DecodedEvents.OfType<RunEnded>()
                .Count(e => e is not RollbackCompleted && e.Step == end.Step && e.Attempt == end.Attempt);
            if (resultCount > 1) run.ReportViolation("I5", $"session {session.Id}: step {end.Step} attempt {end.Attempt} ended {resultCount} times");
        }
    }

    private void CheckStateConsistency(Session session)
    {
        Require(session.Approvals.Count(a => a.State.IsOpen()) <= 1, "more than one open gate");
        Require((session.OpenApproval is not null) == (session.State == SessionState.WaitingForApproval), "open gate and state differ");
        var isManualRollback = QuestionTracker.FindOpenQuestion(session) is { IsRollback: true };
        Require((session.Rollback is not null) == (session.State == SessionState.Rollback || isManualRollback), "rollback and state differ");
        Require(session.Run is null || session.State is SessionState.Executing or SessionState.Rollback, "a run in a state without runs");
        Require(!session.Ended || session.Placement.Kind == PlacementKind.None, "ended and still placed");
        Require(session.Ended || session.State == SessionState.Paused || DeadlineRules.GetNextDeadline(session) is not null, "nothing to wake it");

        void Require(bool condition, string description)
        {
            if (!condition) run.ReportViolation("state", $"session {session.Id} {session.State}: {description}");
        }
    }
}
