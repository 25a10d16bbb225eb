using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's wait for its target locks, and checks each step's action budget once the run holds them.</summary>
internal sealed class TargetLockTracker(SessionTurn turn)
{
    /// <summary>
    /// Returns true if the session holds all target locks of its plan and the step is within its action budget or approved to exceed it.
    /// Otherwise the session waits for the locks or requests approval.
    /// </summary>
    public bool TryPassChecks(int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        if (step.Locks.IsDefaultOrEmpty || (session.HoldsTargets && step.ActionBudget is null)) return true;
        if (turn.DecisionContext.Targets is not { Taken: true } targets)
        {
            WaitForTargets(number);
            return false;
        }

        var attempt = session.Steps[number - 1].Attempt;
        if (ActionBudgetEvaluator.FindExhaustedBudget(step, targets.Actions, turn.Now) is not { } rule
            || session.IsStepApproved(number, attempt, ApprovalGateEvaluator.BudgetGateIndex))
            return true;
        turn.Approvals.TryPassGate((ApprovalGateEvaluator.BudgetGateIndex, ApprovalGateEvaluator.CreateSingleStepGate(step, [rule])));
        return false;
    }

    /// <summary>Records when the command started waiting for target locks and which sessions hold them. The command is not sent yet.</summary>
    private void WaitForTargets(int number)
    {
        var session = turn.Session;
        if (session.TargetsWaitSince is not null && session.State == SessionState.Executing) return;
        var step = session.Plan.Steps[number - 1];
        var locks = turn.DecisionContext.Targets?.Locks ?? [];
        ImmutableArray<RuleHit> rules = locks.IsEmpty
            ? [new("target.locked", $"waiting for {string.Join(", ", NamespaceLockRules.GetLocks(session, step))}")]
            : [.. locks.Select(l => new RuleHit("target.locked", $"{l.Target} is locked by run {l.HeldBySession}"))];
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = rules,
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = session.Steps[number - 1].Attempt,
            Targets = SessionTargetRules.GetAllLocks(session),
            WaitUntil = turn.Now + turn.Options.TargetWaitTimeout,
            HeldBySession = locks.IsEmpty ? null : locks[0].HeldBySession.Value,
            Detail = rules[0].Reason,
        });
    }

    /// <summary>Releases the worker slot after a long wait for target locks. Otherwise the lock holders might never get a worker.</summary>
    public SessionDecision CheckWaitTimeout()
    {
        if (turn.Session.TargetsWaitUntil > turn.Now) return SessionTurn.CreateNoOp("not_due");
        turn.Placement.QueueForWorker(PhraseFallback.LockWait + turn.Session.TargetsWaitFor);
        return turn.ToAcceptedDecision();
    }
}
