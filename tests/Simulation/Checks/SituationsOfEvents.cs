using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Records the rare situations that each session event indicates, for coverage reporting.</summary>
internal static class SituationsOfEvents
{
    public static void Look(RunContext run, StoredSession session, SessionEvent happened)
    {
        if (Of(session, happened) is { } situation) run.Reach(situation);
        foreach (var rare in Rare(session, happened)) run.Reach(rare);
    }

    private static IEnumerable<string> Rare(StoredSession session, SessionEvent happened)
    {
        switch (happened)
        {
            case WorkerLost lost:
                if (lost is { Fenced: false } && session.State!.OpenApproval is not null) yield return Situation.LostWhileWaiting;
                if (lost is { Fenced: false } && session.State!.State == SessionState.Paused) yield return Situation.LostWhilePaused;
                if (lost.Reason == "unresponsive") yield return Situation.Unresponsive;
                if (lost.Reason == WorkerLost.ReleasedReason) yield return Situation.PlaceGivenUp;
                if (session.Happened.OfType<WorkerLost>().Select(e => e.WorkerId).Distinct().Count() > 1) yield return Situation.LostTwice;
                break;
            case WorkerRecovered { Outcome: StepOutcome.Succeeded }:
                yield return Situation.LateSuccess;
                break;
            case ApprovalRequested asked:
                if (asked.Rules.Any(r => r.Id == "approval.worker-changed")) yield return Situation.OtherWorkerApproval;
                if (asked.Gate >= 0 && session.Plan.Gates[asked.Gate].BeforeStep > session.Plan.Steps.Length) yield return Situation.FinalGate;
                break;
            case ApprovalResolved { Approved: true, Automatic: false }
                when session.Happened.LastOrDefault(e => e is WorkerLost or WorkerRecovered or SessionAssigned) is WorkerLost last
                    && last.Reason == WorkerLost.StoppedReason:
                yield return Situation.ApprovedWhileStopped;
                break;
            case ApprovalResolved { Approved: false } rejected:
                if (rejected.Gate >= 0 && session.Plan.Gates[rejected.Gate].BeforeStep > session.Plan.Steps.Length)
                    yield return Situation.FinalGateRejected;
                if (session.State!.Approvals.First(a => a.Id == rejected.ApprovalId).Votes.Length > 1)
                    yield return Situation.RejectedAfterVote;
                break;
            case ApprovalExpired { Reason: "sla" } expired
                when session.State!.Approvals.First(a => a.Id == expired.ApprovalId).Request.EscalatedFrom is not null:
                yield return Situation.EscalatedTwice;
                break;
            case StepSkipped:
                yield return Situation.HostLeftOut;
                break;
            case StepRetrying { Automatic: true, Approval: RetryGate.Human }:
                yield return Situation.RetryNeedsHuman;
                break;
            case StepRetrying { Automatic: false, Approval: RetryGate.None } held when session.Plan.Steps[held.Step!.Value - 1].Rollout is not null:
                yield return Situation.PausedBetweenHosts;
                break;
            case StepRetrying { Automatic: false } again
                when session.Happened.OfType<RollbackCompleted>().Any(e => e.Step == again.Step && e.Outcome == StepOutcome.Succeeded):
                yield return Situation.RetryOfRolledBack;
                break;
            case RollbackStarted begun:
                if (begun.StepNumbers.Length >= 3)
                    yield return Situation.ThreeRolledBack;
                if (begun.AssignedWorker is null)
                    yield return Situation.RollbackWithoutWorker;
                if (session.Happened.OfType<StepRetrying>().Any(e => e.Step == begun.Step) && !RanSince(session, begun))
                    yield return Situation.RollbackOfRetried;
                break;
            case SessionDirective { StopBy: not null, AfterStep: true }:
                yield return Situation.StopForPause;
                break;
            case SessionDirective { StopBy: not null }:
                yield return Situation.StopForRollback;
                break;
            case SessionDirective { AfterStep: true }:
                yield return Situation.PauseAfterStep;
                break;
            case SessionPaused when session.Held.Count > 0 && session.ActedOn().Count < session.Held.Count:
                yield return Situation.TargetGivenBack;
                break;
            case SessionResumed resumed when resumed.NextStep > 1 && session.State!.Steps[resumed.NextStep - 2].State == StepState.Failed:
                yield return Situation.ResumedPastFailure;
                break;
            case SessionCancelled { From: SessionState.Paused }:
                yield return Situation.CancelWhilePaused;
                break;
            case SessionCancelled { From: SessionState.Rollback }:
                yield return Situation.CancelDuringRollback;
                break;
        }
    }

    /// <summary>Returns whether the step was dispatched again between its last retry event and the rollback.</summary>
    private static bool RanSince(StoredSession session, RollbackStarted begun)
    {
        var retried = session.Happened.FindLastIndex(e => e is StepRetrying r && r.Step == begun.Step);
        return session.Happened.Skip(retried).Any(e => e is PolicyDecided { IsRollback: false } d && d.Step == begun.Step);
    }

    private static string? Of(StoredSession session, SessionEvent happened) =>
        happened switch
        {
            SessionCompleted => Situation.Completed,
            SessionFailed { Reason: SessionReason.FailedAssignment } e => e.Detail?.Contains("no worker", StringComparison.Ordinal) == true
                ? Situation.QueueTimeout
                : Situation.FailedAssignment,
            SessionFailed => Situation.Failed,
            SessionCancelled => OfCancel(session),
            SessionAssignmentFailed { Reason: AssignmentFailure.NoAck } => Situation.NoAck,
            SessionAssignmentFailed { Reason: AssignmentFailure.Refused } => Situation.AssignmentRefused,
            SessionAssignmentFailed { Reason: AssignmentFailure.AssignmentError } => Situation.PreflightFailed,
            SessionPaused { Reason: null } when SessionMachine.FindOpenQuestion(session.State!) is null => Situation.PausedByOperator,
            SessionResumed => Situation.Resumed,
            WorkerLost { Step: not null } => Situation.WorkerLostInStep,
            WorkerLost => Situation.WorkerLostBetween,
            WorkerRecovered { Outcome: not null } => Situation.LateOutcome,
            WorkerRecovered => Situation.WorkerRecovered,
            ApprovalResolved { Automatic: true } => Situation.AutoApproved,
            ApprovalResolved { Approved: true, Quorum: "2 of approver" } => Situation.TwoKeys,
            ApprovalResolved { Approved: true } => Situation.Approved,
            ApprovalResolved => Situation.Rejected,
            ApprovalExpired { Reason: "sla" } => Situation.ApprovalExpired,
            ApprovalExpired => Situation.ApprovalVoided,
            StepFailed { Reason: StepReason.Timeout } e => IsAsked(session, e) ? Situation.NeverAnswered : Situation.StepTimedOut,
            StepFailed { Reason: StepReason.Rejected, Outcome: StepOutcome.NotRun } e when IsAsked(session, e) => Situation.CouldNot,
            StepFailed { Reason: StepReason.ExitCode } => Situation.StepFailed,
            StepRetrying => Situation.StepRetried,
            PolicyDecided { AssignmentId: null, Targets: not null } => Situation.TargetWaited,
            PolicyDecided { AssignmentId: not null, Targets: not null } e when Waited(session, e) => Situation.TargetPassedOn,
            SessionQueued when session.State!.TargetsWaitSince is not null => Situation.WorkerGivenBack,
            ApprovalRequested { Gate: ApprovalGateEvaluator.BudgetGateIndex } => Situation.BudgetUsedUp,
            RollbackCompleted { Outcome: StepOutcome.Succeeded } e when IsAsked(session, e) => Situation.TakenBackByHand,
            RollbackCompleted e when IsAsked(session, e) => Situation.NotTakenBackByHand,
            RollbackCompleted { Outcome: StepOutcome.Succeeded } => Situation.RolledBack,
            RollbackCompleted { Reason: StepReason.PolicyDenied } => Situation.RollbackDenied,
            RollbackCompleted => Situation.RollbackFailed,
            SessionAssigned { Attempt: > 1 } when session.State!.State == SessionState.Rollback => Situation.RollbackMoved,
            _ => null,
        };

    private static bool IsAsked(StoredSession session, SessionEvent e) => session.Plan.Steps[e.Step!.Value - 1].Ask is not null;

    private static string OfCancel(StoredSession session)
    {
        var from = session.Happened.OfType<MovingEvent>().Last(e => e.To == SessionState.Cancelled).From;
        return from switch
        {
            SessionState.Queued or SessionState.AssigningWorker => Situation.CancelWhileQueued,
            SessionState.WaitingForApproval => Situation.CancelWhileWaiting,
            SessionState.Executing => Situation.CancelWhileRunning,
            _ => Situation.Cancelled,
        };
    }

    private static bool Waited(StoredSession session, PolicyDecided e) =>
        session
            .Happened.OfType<PolicyDecided>()
            .Any(w => w is { AssignmentId: null, Targets: not null } && w.Step == e.Step && w.Attempt == e.Attempt);
}
