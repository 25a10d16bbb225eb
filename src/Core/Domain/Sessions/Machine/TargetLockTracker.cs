using Cavra.Actors.Dispatch;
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
        var locks = turn.DecisionContext.Targets?.Locks ?? [];
        ImmutableArray<RuleHit> rules = locks.IsEmpty
            ? [new("target.locked", $"waiting for {string.Join(", ", NamespaceLockRules.GetLocks(session, session.Plan.Steps[number - 1]))}")]
            : DescribeHolders(locks);
        turn.EmitEvent(CreateWaitEvent(number, rules) with { To = SessionState.Executing, WaitUntil = turn.Now + turn.Options.TargetWaitTimeout });
    }

    /// <summary>Records that the awaited locks have passed to another run, or to this one while it still lacks a worker.</summary>
    public SessionDecision UpdateHolder()
    {
        var session = turn.Session;
        var next = session.GetNextStepNumber();
        switch (turn.DecisionContext.Targets)
        {
            case { Taken: true } when session is { State: SessionState.Queued, IsLockHeldByOther: true }:
                turn.EmitEvent(CreateWaitEvent(next, [new("target.acquired", "the run has locked its targets, and is waiting for a worker")]));
                return turn.ToAcceptedDecision();
            case { Taken: false, Locks: [_, ..] locks } when DescribeHolders(locks) is var rules && rules[0].Reason != session.TargetsWaitFor:
                turn.EmitEvent(CreateWaitEvent(next, rules) with { WaitUntil = session.TargetsWaitUntil ?? turn.Now });
                return turn.ToAcceptedDecision();
            default:
                return SessionTurn.CreateNoOp("targets_held");
        }
    }

    private static ImmutableArray<RuleHit> DescribeHolders(ImmutableArray<TargetLockView> locks) =>
        [.. locks.Select(held => new RuleHit("target.locked", $"{held.Target} is locked by run {held.HeldBySession}"))];

    private PolicyDecided CreateWaitEvent(int number, ImmutableArray<RuleHit> rules)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        return new()
        {
            Step = number,
            Verdict = step.Decision.Verdict,
            Rules = rules,
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = session.Steps[number - 1].Attempt,
            Targets = SessionTargetRules.GetAllLocks(session),
            HeldBySession = turn.DecisionContext.Targets is { Taken: false, Locks: [var held, ..] } ? held.HeldBySession.Value : null,
            Detail = rules[0].Reason,
        };
    }

    /// <summary>Releases the worker slot after a long wait for target locks. Otherwise the lock holders might never get a worker.</summary>
    public SessionDecision CheckWaitTimeout()
    {
        if (turn.Session.TargetsWaitUntil > turn.Now) return SessionTurn.CreateNoOp("not_due");
        turn.Placement.QueueForWorker(PhraseFallback.LockWait + turn.Session.TargetsWaitFor);
        return turn.ToAcceptedDecision();
    }
}
