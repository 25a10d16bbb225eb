using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Records the rare situations that each session event indicates, for coverage reporting.</summary>
internal static class EventSituationClassifier
{
    public static void RecordSituations(SimulationContext run, SimulatedSessionRecord session, SessionEvent sessionEvent)
    {
        if (FindPrimarySituation(session, sessionEvent) is { } situation) run.RecordSituation(situation);
        foreach (var rare in FindRareSituations(session, sessionEvent)) run.RecordSituation(rare);
    }

    private static IEnumerable<string> FindRareSituations(SimulatedSessionRecord session, SessionEvent sessionEvent)
    {
        switch (sessionEvent)
        {
            case WorkerLost lost:
                if (lost is { Fenced: false } && session.State!.OpenApproval is not null) yield return CoverageSituation.LostWhileWaiting;
                if (lost is { Fenced: false } && session.State!.State == SessionState.Paused) yield return CoverageSituation.LostWhilePaused;
                if (lost.Reason == "unresponsive") yield return CoverageSituation.Unresponsive;
                if (lost.Reason == WorkerLost.ReleasedReason) yield return CoverageSituation.WorkerSlotYielded;
                if (session.DecodedEvents.OfType<WorkerLost>().Select(e => e.WorkerId).Distinct().Count() > 1)
                    yield return CoverageSituation.LostTwice;
                break;
            case WorkerRecovered { Outcome: StepOutcome.Succeeded }:
                yield return CoverageSituation.LateSuccess;
                break;
            case ApprovalRequested request:
                if (request.Rules.Any(r => r.Id == "approval.worker-changed")) yield return CoverageSituation.OtherWorkerApproval;
                if (request.Gate >= 0 && session.Plan.Gates[request.Gate].BeforeStep > session.Plan.Steps.Length)
                    yield return CoverageSituation.FinalGate;
                break;
            case ApprovalResolved { Approved: true, Automatic: false }
                when session.DecodedEvents.LastOrDefault(e => e is WorkerLost or WorkerRecovered or SessionAssigned) is WorkerLost last
                    && last.Reason == WorkerLost.StoppedReason:
                yield return CoverageSituation.ApprovedWhileStopped;
                break;
            case ApprovalResolved { Approved: false } rejected:
                if (rejected.Gate >= 0 && session.Plan.Gates[rejected.Gate].BeforeStep > session.Plan.Steps.Length)
                    yield return CoverageSituation.FinalGateRejected;
                if (session.State!.Approvals.First(a => a.Id == rejected.ApprovalId).Votes.Length > 1)
                    yield return CoverageSituation.RejectedAfterVote;
                break;
            case ApprovalExpired { Reason: "sla" } expired
                when session.State!.Approvals.First(a => a.Id == expired.ApprovalId).Request.EscalatedFrom is not null:
                yield return CoverageSituation.EscalatedTwice;
                break;
            case StepSkipped:
                yield return CoverageSituation.HostSkipped;
                break;
            case StepRetrying { Automatic: true, Approval: RetryGate.Human }:
                yield return CoverageSituation.RetryNeedsHuman;
                break;
            case StepRetrying { Automatic: false, Approval: RetryGate.None } continued
                when session.Plan.Steps[continued.Step!.Value - 1].Rollout is not null:
                yield return CoverageSituation.PausedBetweenHosts;
                break;
            case StepRetrying { Automatic: false } retry
                when session.DecodedEvents.OfType<RollbackCompleted>().Any(e => e.Step == retry.Step && e.Outcome == StepOutcome.Succeeded):
                yield return CoverageSituation.RetryOfRolledBack;
                break;
            case RollbackStarted started:
                if (started.StepNumbers.Length >= 3)
                    yield return CoverageSituation.ThreeRolledBack;
                if (started.AssignedWorker is null)
                    yield return CoverageSituation.RollbackWithoutWorker;
                if (session.DecodedEvents.OfType<StepRetrying>().Any(e => e.Step == started.Step) && !HasRunSinceLastRetry(session, started))
                    yield return CoverageSituation.RollbackOfRetried;
                break;
            case SessionDirective { StopBy: not null, AfterStep: true }:
                yield return CoverageSituation.StopForPause;
                break;
            case SessionDirective { StopBy: not null }:
                yield return CoverageSituation.StopForRollback;
                break;
            case SessionDirective { AfterStep: true }:
                yield return CoverageSituation.PauseAfterStep;
                break;
            case SessionPaused when session.LockedTargets.Count > 0 && session.GetAffectedTargets().Count < session.LockedTargets.Count:
                yield return CoverageSituation.TargetReleased;
                break;
            case SessionResumed resumed when resumed.NextStep > 1 && session.State!.Steps[resumed.NextStep - 2].State == StepState.Failed:
                yield return CoverageSituation.ResumedPastFailure;
                break;
            case SessionCancelled { From: SessionState.Paused }:
                yield return CoverageSituation.CancelWhilePaused;
                break;
            case SessionCancelled { From: SessionState.Rollback }:
                yield return CoverageSituation.CancelDuringRollback;
                break;
        }
    }

    /// <summary>Returns whether the step was dispatched again between its last retry event and the rollback.</summary>
    private static bool HasRunSinceLastRetry(SimulatedSessionRecord session, RollbackStarted started)
    {
        var retryIndex = session.DecodedEvents.FindLastIndex(e => e is StepRetrying r && r.Step == started.Step);
        return session.DecodedEvents.Skip(retryIndex).Any(e => e is PolicyDecided { IsRollback: false } d && d.Step == started.Step);
    }

    private static string? FindPrimarySituation(SimulatedSessionRecord session, SessionEvent sessionEvent) =>
        sessionEvent switch
        {
            SessionCompleted => CoverageSituation.Completed,
            SessionFailed { Reason: SessionReason.FailedAssignment } e => e.Detail?.Contains("no worker", StringComparison.Ordinal) == true
                ? CoverageSituation.QueueTimeout
                : CoverageSituation.FailedAssignment,
            SessionFailed => CoverageSituation.Failed,
            SessionCancelled => ClassifyCancellation(session),
            SessionAssignmentFailed { Reason: AssignmentFailure.NoAck } => CoverageSituation.NoAck,
            SessionAssignmentFailed { Reason: AssignmentFailure.Refused } => CoverageSituation.AssignmentRefused,
            SessionAssignmentFailed { Reason: AssignmentFailure.AssignmentError } => CoverageSituation.PreflightFailed,
            SessionPaused { Reason: null } when QuestionTracker.FindOpenQuestion(session.State!) is null => CoverageSituation.PausedByOperator,
            SessionResumed => CoverageSituation.Resumed,
            WorkerLost { Step: not null } => CoverageSituation.WorkerLostInStep,
            WorkerLost => CoverageSituation.WorkerLostBetween,
            WorkerRecovered { Outcome: not null } => CoverageSituation.LateOutcome,
            WorkerRecovered => CoverageSituation.WorkerRecovered,
            ApprovalResolved { Automatic: true } => CoverageSituation.AutoApproved,
            ApprovalResolved { Approved: true, Quorum: "2 of approver" } => CoverageSituation.TwoKeys,
            ApprovalResolved { Approved: true } => CoverageSituation.Approved,
            ApprovalResolved => CoverageSituation.Rejected,
            ApprovalExpired { Reason: "sla" } => CoverageSituation.ApprovalExpired,
            ApprovalExpired => CoverageSituation.ApprovalVoided,
            StepFailed { Reason: StepReason.Timeout } e =>
                IsManualStep(session, e) ? CoverageSituation.NeverAnswered : CoverageSituation.StepTimedOut,
            StepFailed { Reason: StepReason.Rejected, Outcome: StepOutcome.NotRun } e when IsManualStep(session, e) =>
                CoverageSituation.ManualStepNotDone,
            StepFailed { Reason: StepReason.ExitCode } => CoverageSituation.StepFailed,
            StepRetrying => CoverageSituation.StepRetried,
            PolicyDecided { AssignmentId: null, Targets: not null } => CoverageSituation.TargetWaited,
            PolicyDecided { AssignmentId: not null, Targets: not null } e when HasWaitedForTargets(session, e) =>
                CoverageSituation.TargetAcquiredAfterWait,
            SessionQueued when session.State!.TargetsWaitSince is not null => CoverageSituation.WorkerReleased,
            ApprovalRequested { Gate: ApprovalGateEvaluator.BudgetGateIndex } => CoverageSituation.BudgetExhausted,
            RollbackCompleted { Outcome: StepOutcome.Succeeded } e when IsManualStep(session, e) => CoverageSituation.ManualRollbackDone,
            RollbackCompleted e when IsManualStep(session, e) => CoverageSituation.ManualRollbackNotDone,
            RollbackCompleted { Outcome: StepOutcome.Succeeded } => CoverageSituation.RolledBack,
            RollbackCompleted { Reason: StepReason.PolicyDenied } => CoverageSituation.RollbackDenied,
            RollbackCompleted => CoverageSituation.RollbackFailed,
            SessionAssigned { Attempt: > 1 } when session.State!.State == SessionState.Rollback => CoverageSituation.RollbackMoved,
            _ => null,
        };

    private static bool IsManualStep(SimulatedSessionRecord session, SessionEvent e) => session.Plan.Steps[e.Step!.Value - 1].Ask is not null;

    private static string ClassifyCancellation(SimulatedSessionRecord session)
    {
        var from = session.DecodedEvents.OfType<MovingEvent>().Last(e => e.To == SessionState.Cancelled).From;
        return from switch
        {
            SessionState.Queued or SessionState.AssigningWorker => CoverageSituation.CancelWhileQueued,
            SessionState.WaitingForApproval => CoverageSituation.CancelWhileWaiting,
            SessionState.Executing => CoverageSituation.CancelWhileRunning,
            _ => CoverageSituation.Cancelled,
        };
    }

    private static bool HasWaitedForTargets(SimulatedSessionRecord session, PolicyDecided e) =>
        session
            .DecodedEvents.OfType<PolicyDecided>()
            .Any(w => w is { AssignmentId: null, Targets: not null } && w.Step == e.Step && w.Attempt == e.Attempt);
}
