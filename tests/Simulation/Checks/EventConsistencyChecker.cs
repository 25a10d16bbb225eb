using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation;

/// <summary>Checks at each commit that a session's events are consistent with each other, with the approvals and with the workers.</summary>
internal sealed class EventConsistencyChecker(SimulationContext run, SimulatedStore store)
{
    /// <summary>The maximum number of times that a session is offered to workers.</summary>
    private const int MaxAssignmentAttempts = 3;

    /// <summary>
    /// Grace period after a server restart, so that workers are not blamed for deadlines that passed while the server was down.
    /// </summary>
    private static readonly TimeSpan RestartGrace = TimeSpan.FromSeconds(20);

    /// <summary>The maximum time between reserving a worker slot and the session commit that uses it, allowing for a slow store.</summary>
    private static readonly TimeSpan MaxReservationAge = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan UnhealthyCooldown = TimeSpan.FromSeconds(60);

    public void CheckNewEvents(SimulatedSessionRecord session, int firstIndex)
    {
        if (session.State is { OpenApproval: { } open, State: not SessionState.WaitingForApproval })
            ReportViolation("approval", session, $"{open.Id} is open while the session is {session.State.State}");
        for (var index = firstIndex; index < session.DecodedEvents.Count; index++) CheckEvent(session, index, session.DecodedEvents[index]);
    }

    private void CheckEvent(SimulatedSessionRecord session, int index, SessionEvent sessionEvent)
    {
        switch (sessionEvent)
        {
            case SessionCreated: CheckUniqueIdempotencyKey(session); break;
            case SessionAssigned assigned: CheckAssignment(session, index, assigned); break;
            case SessionAssignmentFailed failed: CheckAssignmentFailure(session, index, failed); break;
            case StepOutput output: CheckOutputSequence(session, index, output); break;
            case PolicyDecided { IsRollback: false, AssignmentId: not null } decided: CheckStepDispatch(session, index, decided); break;
            case StepRetrying { Automatic: true } retrying: CheckAutomaticRetry(session, index, retrying); break;
            case RollbackStarted started: CheckRollbackOrder(session, started); break;
            case WorkerLost { Reason: "unresponsive" } lost: CheckUnresponsiveWorker(session, lost); break;
            case ApprovalResolved { Automatic: false } resolved: CheckApprovalDecision(session, index, resolved); break;
            case SessionCompleted: CheckFinalGatesApproved(session); break;
        }
    }

    /// <summary>Hazard A02: no two sessions may have the same idempotency key.</summary>
    private void CheckUniqueIdempotencyKey(SimulatedSessionRecord session)
    {
        if (store.Sessions.FirstOrDefault(s => s.Id != session.Id && s.Static.IdempotencyKey == session.Static.IdempotencyKey) is { } other)
            ReportViolation("A02", session, $"has the key of session {other.Id}");
    }

    private void CheckAssignment(SimulatedSessionRecord session, int index, SessionAssigned assigned)
    {
        if (
            FindLastBefore<SessionAssignmentFailed>(session, index) is { } failed
            && FindFirstBetween<SessionQueued>(session, failed, index) is null
            && failed.NextTryAt > assigned.OccurredAt
        )
            ReportViolation("B02", session, $"assigned {(failed.NextTryAt - assigned.OccurredAt)?.TotalSeconds:0.0} s before its backoff was over");
        var slack = run.GroundTruth.GetClockTolerance(run.Time.GetUtcNow());
        if (run.GroundTruth.IsSplitBrain(assigned.OccurredAt) || store.FindWorker(assigned.WorkerId) is not { } worker)
            return;
        if (worker.State == WorkerState.Draining && worker.UpdatedAt + MaxReservationAge + slack < assigned.OccurredAt)
            ReportViolation("B09", session, $"assigned to {worker.WorkerId}, which drains");

        // The store may record a worker's return late, so use the simulated worker's own last heartbeat.
        if (run.GroundTruth.Workers[assigned.WorkerId.Value].LastHeartbeatAt + HeartbeatTimeout + MaxReservationAge + slack < assigned.OccurredAt)
            ReportViolation("B10", session, $"assigned to {worker.WorkerId}, which is offline");
        if (worker.LastUnhealthyAt + MaxReservationAge + slack < assigned.OccurredAt
            && assigned.OccurredAt + slack + TimeSpan.FromSeconds(1) < worker.LastUnhealthyAt + UnhealthyCooldown)
            ReportViolation("B10", session, $"assigned to {worker.WorkerId}, which was offline a moment ago");

        // After a server restart, earlier reservations are lost and only commits count, so capacity is checked only before the first
        // restart.
        var assignedCount = store.Sessions.Count(s => s.State is { Ended: false, Placement: { HasWorker: true } p } && p.Worker == assigned.WorkerId);
        if (
            run.GroundTruth.ServerStartCount == 1
            && !run.GroundTruth.CanOverbookWorkers(assigned.OccurredAt)
            && assignedCount > worker.Registration.MaxConcurrency + worker.Registration.MaxWaiting
        )
            ReportViolation(
                "room",
                session,
                $"is the session number {assignedCount} at {worker.WorkerId}, which has room for {worker.Registration.MaxConcurrency} and {worker.Registration.MaxWaiting} that wait"
            );
    }

    private void CheckAssignmentFailure(SimulatedSessionRecord session, int index, SessionAssignmentFailed failed)
    {
        var attempts = 0;
        for (var i = index; i >= 0 && session.DecodedEvents[i] is not SessionQueued; i--)
            if (session.DecodedEvents[i] is SessionAssignmentFailed)
                attempts++;
        if (attempts > MaxAssignmentAttempts)
            ReportViolation("B02", session, $"assignment attempt {attempts}");
        if (
            failed is { Reason: AssignmentFailure.AssignmentError, Checks: null }
            && !run.GroundTruth.IsSplitBrain(failed.OccurredAt)
            && run.GroundTruth.Workers[failed.WorkerId.Value] is { WasContinuouslyReachable: true, IsCustom: false } worker
        )
            ReportViolation("preflight", session, $"{worker.Name} was there all the time and never told its pre-flight");
        if (failed.Reason == AssignmentFailure.NoAck) CheckRestartGrace(session, FindLastBefore<SessionAssigned>(session, index)!.OccurredAt, "took a missing ACK for a failure");
    }

    private void CheckUnresponsiveWorker(SimulatedSessionRecord session, WorkerLost lost)
    {
        if (session.DecodedEvents.OfType<PolicyDecided>().LastOrDefault(e => e.AssignmentId == lost.AssignmentId) is not { } decided) return;
        CheckRestartGrace(session, decided.OccurredAt, "took a missing result for a loss");
        var key = new RunKey(lost.AssignmentId, decided.Step!.Value, decided.Attempt, decided.IsRollback);
        if (!run.GroundTruth.IsSplitBrain(lost.OccurredAt) && run.GroundTruth.Workers.TryGetValue(lost.WorkerId.Value, out var worker)
            && worker.HasMissedCommand(key))
            ReportViolation("resend", session, $"{worker.Name} was there all the time and never got {key}");
        if (run.GroundTruth.Workers.GetValueOrDefault(lost.WorkerId.Value)?.IsCommandQueued(key) == true)
            ReportViolation("turn", session, $"gave {key} up while it waited for its turn");
    }

    /// <summary>Checks that worker deadlines are extended after a server restart (rule B04, applied to sessions).</summary>
    private void CheckRestartGrace(SimulatedSessionRecord session, DateTimeOffset requestedAt, string description)
    {
        var now = run.Time.GetUtcNow();
        if (!run.GroundTruth.IsSplitBrain(now) && requestedAt < run.GroundTruth.ServerUpSince
            && now - run.GroundTruth.ServerUpSince < RestartGrace - run.GroundTruth.GetClockTolerance(now))
            ReportViolation("B04", session, $"{description} {(now - run.GroundTruth.ServerUpSince).TotalSeconds:0.0} s after the host's start");
    }

    private void CheckOutputSequence(SimulatedSessionRecord session, int index, StepOutput output)
    {
        var previousSeq = 0L;
        for (var i = index - 1; i >= 0; i--)
        {
            if (session.DecodedEvents[i] is StepOutput o && o.Step == output.Step && o.Attempt == output.Attempt && o.IsRollback == output.IsRollback)
                previousSeq = o.StreamSeq;
            else if (session.DecodedEvents[i] is not PolicyDecided)
                continue;
            break;
        }

        var followsLostOutput = session.RestoreId is not null && output.StreamSeq > previousSeq;
        if (output.StreamSeq != previousSeq + 1 && !followsLostOutput)
            ReportViolation("output", session, $"piece {output.StreamSeq} of step {output.Step} stands where {previousSeq + 1} belongs");
    }

    private void CheckStepDispatch(SimulatedSessionRecord session, int index, PolicyDecided decided)
    {
        for (var gate = 0; decided.Attempt == 1 && gate < session.Plan.Gates.Length; gate++)
        {
            var plannedGate = session.Plan.Gates[gate];
            if (
                plannedGate.BeforeStep <= decided.Step
                && plannedGate.StepNumbers.Contains(decided.Step!.Value)
                && !session.DecodedEvents.OfType<ApprovalResolved>()
                    .Any(e => e.Approved && e.Gate == gate && e.StepNumbers.Contains(decided.Step.Value))
            )
                ReportViolation("I2", session, $"step {decided.Step} runs without its gate {gate}");
        }

        var retrying = session.DecodedEvents.Take(index).OfType<StepRetrying>()
            .LastOrDefault(e => e.Step == decided.Step && e.Attempt == decided.Attempt);

        // The backoff does not apply after an operator resumes the session or after a new worker replaces a lost one.
        if (
            retrying is { Automatic: true, NextTryAt: { } due }
            && due > decided.OccurredAt
            && FindFirstBetween<SessionResumed>(session, retrying, index) is null
            && FindFirstBetween<SessionAssigned>(session, retrying, index) is null
        )
            ReportViolation("backoff", session, $"step {decided.Step} runs {(due - decided.OccurredAt).TotalSeconds:0.0} s before its backoff is over");
    }

    /// <summary>Checks that a step with an unknown outcome is never retried automatically.</summary>
    private void CheckAutomaticRetry(SimulatedSessionRecord session, int index, StepRetrying retrying)
    {
        var ended = session.DecodedEvents.Take(index).OfType<RunEnded>().LastOrDefault(e => e is not RollbackCompleted && e.Step == retrying.Step);
        if (ended?.Outcome == StepOutcome.Unknown)
            ReportViolation("7.3", session, $"step {retrying.Step} is run again by itself though its outcome is unknown");
    }

    private void CheckRollbackOrder(SimulatedSessionRecord session, RollbackStarted started)
    {
        for (var i = 1; i < started.StepNumbers.Length; i++)
            if (started.StepNumbers[i] >= started.StepNumbers[i - 1])
                ReportViolation("order", session, $"rolls back {string.Join(", ", started.StepNumbers)}");
    }

    /// <summary>
    /// Checks that an approval decision is backed by recorded votes, meets the quorum, was made before the deadline, and was stored before
    /// the session was notified.
    /// </summary>
    private void CheckApprovalDecision(SimulatedSessionRecord session, int index, ApprovalResolved resolved)
    {
        var votes = session.DecodedEvents.Take(index).OfType<ApprovalVoted>().Where(v => v.ApprovalId == resolved.ApprovalId).ToArray();
        var needed = int.Parse(resolved.Quorum.Split(' ')[0], CultureInfo.InvariantCulture);
        var approverCount = votes
            .Where(v => v.Approved && v.Voter != session.State!.RequestedBy)
            .Select(v => v.Voter)
            .Distinct(StringComparer.Ordinal)
            .Count();
        if (resolved.Approved && approverCount < needed)
            ReportViolation("quorum", session, $"{resolved.ApprovalId} is approved by {approverCount} of {needed}");
        if (!resolved.Approved && votes.All(v => v.Approved))
            ReportViolation("quorum", session, $"{resolved.ApprovalId} is rejected by nobody");
        var request = session.DecodedEvents.Take(index).OfType<ApprovalRequested>().Last(e => e.ApprovalId == resolved.ApprovalId);
        if (votes.FirstOrDefault(v => v.VotedAt >= request.ExpiresAt) is { } lateVote)
            ReportViolation("C04", session, $"{lateVote.Voter}'s vote on {resolved.ApprovalId} counted after its SLA");
        var task = store.Approvals.FirstOrDefault(a => a.Request.ApprovalId == resolved.ApprovalId);
        var decision = resolved.Approved ? ApprovalState.Approved : ApprovalState.Rejected;

        // The session can read a decision just before a failover loses it.
        var wasLost = run.GroundTruth.LostApprovals.Exists(
            a => (a.Id, a.Request.Digest, a.State) == (resolved.ApprovalId, resolved.Digest, decision));
        if (task?.State != decision && !wasLost)
            ReportViolation("approval", session, $"{resolved.ApprovalId} is decided here, and {task?.State} in the store");
    }

    private void CheckFinalGatesApproved(SimulatedSessionRecord session)
    {
        for (var gate = 0; gate < session.Plan.Gates.Length; gate++)
        {
            var plannedGate = session.Plan.Gates[gate];
            if (plannedGate.BeforeStep > session.Plan.Steps.Length
                && !session.DecodedEvents.OfType<ApprovalResolved>().Any(e => e.Approved && e.Gate == gate))
                ReportViolation("I2", session, $"completed without its gate {gate}");
        }
    }

    private void ReportViolation(string rule, SimulatedSessionRecord session, string description) =>
        run.ReportViolation(rule, string.Create(CultureInfo.InvariantCulture, $"session {session.Id}: {description}"));

    private static T? FindLastBefore<T>(SimulatedSessionRecord session, int index)
        where T : SessionEvent => session.DecodedEvents.Take(index).OfType<T>().LastOrDefault();

    private static T? FindFirstBetween<T>(SimulatedSessionRecord session, SessionEvent startEvent, int endIndex)
        where T : SessionEvent => session.DecodedEvents.Take(endIndex).SkipWhile(e => !ReferenceEquals(e, startEvent)).OfType<T>().FirstOrDefault();
}
