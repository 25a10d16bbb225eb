using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Chooses a run's next action.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision Accept(SessionTurn turn, Continuation continuation, long ackedStreamSeq = 0)
    {
        Continue(turn, continuation);
        return turn.ToAcceptedDecision(ackedStreamSeq);
    }

    /// <summary>Advances the session until it waits or ends.</summary>
    private static void Continue(SessionTurn turn, Continuation continuation)
    {
        var ignoreRetryDelay = false;
        while (continuation != Continuation.Wait)
        {
            if (continuation == Continuation.Resume && TryQueueForWorker(turn)) return;
            if (continuation != Continuation.Repeat) ignoreRetryDelay = continuation != Continuation.Advance;
            continuation = AdvanceSession(turn, ignoreRetryDelay);
        }
    }

    /// <summary>
    /// Acquires a worker before opening the next gate, so that approval is never requested for a step that cannot run. Manual steps need no
    /// worker.
    /// </summary>
    private static bool TryQueueForWorker(SessionTurn turn)
    {
        var session = turn.Session;
        var next = session.GetNextStepNumber();
        var needsWorker = next <= session.Steps.Length && session.Plan.Steps[next - 1].Ask is null;
        if (session.Placement.Kind != PlacementKind.None || !needsWorker || session.Plan.RequestedGrant is not null)
            return false;
        turn.Placement.QueueForWorker();
        return true;
    }

    /// <summary>
    /// This is the only place that chooses the next action: pause, open a gate, complete, queue for a worker or dispatch a command.
    /// </summary>
    private static Continuation AdvanceSession(SessionTurn turn, bool ignoreRetryDelay)
    {
        var session = turn.Session;
        var next = session.GetNextStepNumber();
        if ((WithdrawIfRemoved(turn, next) ?? HaltBeforeStep(turn, next) ?? PrepareNextStep(turn, next)) is { } continuation) return continuation;
        if (next <= session.Steps.Length && session.Plan.Steps[next - 1] is { Ask: not null } manual)
        {
            turn.Questions.PauseForAnswer(manual);
            return Continuation.Wait;
        }

        if (next <= session.Steps.Length && session.Steps[next - 1].AwaitsOpinion) return Continuation.Wait;
        if (turn.Moves.TryMoveToSegment(next)) return Continuation.Wait;
        var pendingGate = ApprovalGateEvaluator.FindPendingGate(session, next);
        // An automatic gate opens immediately, and the check runs in the next round.
        var skipsCheck = pendingGate is { Gate.Automatic: true } && session.Placement.Ready;
        var check = skipsCheck ? null : StepCheckRules.CheckStep(session, next, turn.DecisionContext);
        if (check is StepCheckResult.Denied denied)
            return turn.Failures.StopAtDeniedStep(next, denied);
        if (pendingGate is { } gate)
            return turn.Gates.Open(next, gate, check);

        if (next > session.Steps.Length)
        {
            turn.EmitEvent(ItemFormatter.DescribeFailuresAtEnd(session) is { } failures
                ? new SessionFailed { To = SessionState.Failed, Reason = SessionReason.StepFailed, Detail = failures }
                : new SessionCompleted { To = SessionState.Completed, Detail = DescribeBypassedSteps(session) });
            return Continuation.Wait;
        }

        if (session.Plan.Steps[next - 1].Decision is { Verdict: Verdict.Deny } denial)
            return turn.Failures.DenyStep(next, denial);
        DispatchStepIfAllowed(turn, session, next, check, ignoreRetryDelay);
        return Continuation.Wait;
    }

    /// <summary>Ends the run of a removed requester that no withdrawal has reached, as after a crash. Returns null for any other run.</summary>
    private static Continuation? WithdrawIfRemoved(SessionTurn turn, int next)
    {
        if (next > turn.Session.Steps.Length || WithdrawalRules.FindReason(turn.Session, turn.DecisionContext) is not { } reason)
            return null;
        turn.Approvals.VoidOpen();
        return turn.Cleanups.StopRun(SessionState.Cancelled, SessionReason.CancelledByOperator, reason);
    }

    /// <summary>Handles the end of a cleanup, a request for a grant, an empty undo, a deferred failure or a pause. Otherwise returns null.</summary>
    private static Continuation? HaltBeforeStep(SessionTurn turn, int next)
    {
        var session = turn.Session;
        if (session.Cleanup is { } cleanup)
        {
            if (next <= session.Steps.Length) return null;
            turn.Cleanups.Finish(cleanup.Started);
            return Continuation.Wait;
        }

        if (session.Plan.RequestedGrant is not null)
        {
            turn.Gates.AdvanceGrantRequest();
            return Continuation.Wait;
        }

        if (EmptyUndoRules.IsEmpty(session))
        {
            foreach (var step in session.Steps.Where(step => step.IsAhead))
                turn.EmitEvent(new StepSkipped { Step = step.Number, Detail = "nothing to undo" });
            turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = EmptyUndoRules.Detail });
            return Continuation.Wait;
        }

        if ((WaveRules.FindFailureInFinishedGroup(session, next) ?? ReadBatchRules.FindDeferredFailure(session, next)) is { } failedStep)
            return turn.Failures.ApplyPolicy(failedStep, SessionReason.StepFailed);
        return turn.Stops.TryPauseBeforeStep(next) ? Continuation.Wait : null;
    }

    private static Continuation? PrepareNextStep(SessionTurn turn, int next)
    {
        if (WindowRules.FindPendingWindow(turn.Session) is { } window)
            return turn.Window.PrepareStep(next, window);
        return next > turn.Session.Steps.Length ? null : turn.Preparer.PrepareStep(next);
    }

    /// <summary>Dispatches a step that has passed its gates, unless it must wait for a worker, a retry, its targets or another approval.</summary>
    private static void DispatchStepIfAllowed(SessionTurn turn, Session session, int next, StepCheckResult? check, bool ignoreRetryDelay)
    {
        if (!session.Placement.Ready)
        {
            if (session.Placement.Kind is PlacementKind.None or PlacementKind.Held) turn.Placement.QueueForWorker();
            return;
        }

        if (!ignoreRetryDelay && session.Steps[next - 1].RetryAt > turn.Now) return;
        if (!turn.Gates.TryPassStepCheck(next, check) || !turn.Locks.TryPassChecks(next)) return;
        if (!turn.Gates.TryAskWithoutGrant(next) && !turn.Inspections.TryStartRecheck(next))
            DispatchStep(turn, next);
    }

    /// <summary>Emits the event that records the step's command. The grain sends the command after the event is committed.</summary>
    private static void DispatchStep(SessionTurn turn, int number)
    {
        if (LoopTracker.ListNextItems(turn.Session, number) is [_, ..] items)
            turn.EmitEvent(new StepItems { Step = number, Items = items });
        var session = turn.Session;
        var step = ItemBinder.GetRunningStep(session, number);
        var attempt = session.Steps[number - 1].Attempt;
        var approvals = ApprovalGateEvaluator.GetCoveringApprovals(session, number, attempt);
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = RuleValueFormatter.FillValues(session, [number], step.Decision.Rules),
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = attempt,
            Approvals = approvals.IsEmpty ? null : approvals,
            AssignmentId = session.Placement.Assignment,
            ResultBy = turn.Now + StepTimeoutCalculator.GetMaxDuration(step, isRollback: false) + turn.Options.ResultGracePeriod,
            ScriptFormat = ScriptFormatRules.GetFormat(step),
            Targets = step.Locks.IsDefaultOrEmpty ? null : NamespaceLockRules.GetLocks(session, step),
        });
    }

    /// <summary>Describes the failed or rolled-back steps that the session continued without, or returns null if there are none.</summary>
    private static string? DescribeBypassedSteps(Session session)
    {
        var failed = session.Steps.Where(s => s.State == StepState.Failed).ToArray();
        var rolledBack = session.Steps.Where(s => s.State == StepState.RolledBack).Select(s => s.Number).ToArray();
        var parts = failed.Select(s => $"{session.Labels.Mention(s.Number)} {(s.Reason == StepReason.Rejected ? "was rejected" : "failed")}"
            + (s.Dispatched && StepHostFold.DescribeUnstartedHosts(session.Plan.Steps[s.Number - 1], s.Hosts) is { } hosts
                ? $" and was {hosts}"
                : "")).ToList();
        if (rolledBack.Length > 0)
            parts.Add($"{session.Labels.Mention(rolledBack)} {(rolledBack.Length == 1 ? "was" : "were")} rolled back and not rerun");
        if (parts.Count == 0) return null;
        return $"{string.Join(", ", parts)}; the run continued without {(failed.Length + rolledBack.Length == 1 ? "it" : "them")}";
    }

    /// <summary>
    /// Applies the external policy engine's decision on the final command. A decision that is stricter than the plan denies the step,
    /// because existing approvals do not cover it.
    /// </summary>
    private static SessionDecision HandleExternalPolicyDecision(SessionTurn turn, SessionInput.ExternalPolicyEvaluated evaluation)
    {
        var progress = turn.Session.Steps[evaluation.Step - 1];
        if (!progress.AwaitsOpinion || progress.Attempt != evaluation.Attempt) return SessionTurn.CreateNoOp("not_waiting");
        var step = turn.Session.Plan.Steps[evaluation.Step - 1];
        var decision = evaluation.Decision ?? step.Decision;
        if (DecisionStrictnessComparer.IsStricterThanApproved(decision, step, turn.Session.Plan.ValidationMode))
            return Accept(turn, turn.Failures.DenyStep(evaluation.Step, CommandRechecker.CreateValueDenial(decision)));

        turn.EmitEvent(new PolicyDecided
        {
            Step = evaluation.Step,
            Verdict = decision.Verdict,
            Rules = decision.Rules,
            Revision = decision.Revision,
            Digest = step.Digest,
            Attempt = evaluation.Attempt,
        });
        return Accept(turn, Continuation.AdvanceWithoutDelay);
    }
}
