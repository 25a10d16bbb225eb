using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Decides whether policy, a grant or people approve a step, and asks again if that approval no longer applies.</summary>
internal sealed class GateOpener(SessionTurn turn)
{
    /// <summary>Passes the gate, or makes the run wait for a worker, an inspection or the gate's approval.</summary>
    public Continuation Open(int next, (int At, PlannedGate Gate) gate, StepCheckResult? check)
    {
        if (!gate.Gate.Automatic && StepCheckRules.CheckRequest(turn.Session, gate.Gate.StepNumbers, turn.DecisionContext) is { } denied)
            return turn.Failures.StopAtDeniedStep(next, denied);

        // The worker was released while approval was pending. Acquire another one before opening the next gate.
        if (turn.Session.Placement.Kind == PlacementKind.None && next <= turn.Session.Steps.Length)
        {
            turn.Placement.QueueForWorker();
            return Continuation.Wait;
        }

        var canBeGranted = !gate.Gate.Automatic && check is not StepCheckResult.NeedsApproval;
        var grant = canBeGranted ? GrantRules.FindGrant(turn.Session, next, turn.DecisionContext) : null;
        var onCallGate = canBeGranted ? OnCallReadRules.FindGate(turn.Session, next, turn.DecisionContext) : null;
        var isGranted = grant is not null || onCallGate is not null;
        if (turn.Inspections.TryStart(gate.Gate, isGranted ? next : null)) return Continuation.Wait;
        if (!gate.Gate.Automatic && turn.Moves.MoveAfterInspections(gate.Gate, next) is { } moved) return moved;
        if (turn.Preparer.FillKnownValues(gate.Gate.StepNumbers, next)) return Continuation.Repeat;
        gate.Gate = ApprovalGateEvaluator.RemoveIncompleteSteps(turn.Session, gate.Gate, next);
        return TryPass(next, gate, check, grant, onCallGate) ? Continuation.Repeat : Continuation.Wait;
    }

    /// <summary>Returns true if policy or a grant approves the gate. Otherwise it requests an approval.</summary>
    private bool TryPass(int next, (int At, PlannedGate Gate) gate, StepCheckResult? check, Grant? grant, PlannedGate? onCallGate)
    {
        if (grant is not null && GrantRules.HasPassedSearches(turn.Session, next))
            return turn.Approvals.TryPassGate((gate.At, GrantRules.CreateGate(turn.Session.Plan.Steps[next - 1], grant)), grant);
        if (onCallGate is not null && GrantRules.HasPassedSearches(turn.Session, next)) return turn.Approvals.TryPassGate((gate.At, onCallGate));
        if (!gate.Gate.Automatic && turn.Session.Plan.GrantMatch is not null) return TryPassGateUnderGrant(gate, check);
        return turn.Approvals.TryPassGate(
            check is StepCheckResult.NeedsApproval approval && !gate.Gate.Automatic ? (gate.At, approval.MergeInto(gate.Gate)) : gate);
    }

    /// <summary>Opens a gate under the run's standing approval and returns true, or asks people and tells them why.</summary>
    private bool TryPassGateUnderGrant((int At, PlannedGate Gate) gate, StepCheckResult? check)
    {
        var problem = StandingGrantRules.FindGateProblem(turn.Session, gate, turn.DecisionContext);
        var planned = gate.Gate;
        if (check is StepCheckResult.NeedsApproval stricter)
        {
            planned = stricter.MergeInto(planned);
            problem ??= "The policy now asks for more.";
        }

        if (problem is not null)
        {
            var reason = StandingGrantRules.Explain(turn.Session, problem);
            return turn.Approvals.TryPassGate((gate.At, planned with { Rules = [reason, .. planned.Rules] }));
        }

        var grant = StandingGrantRules.FindGrant(turn.Session, turn.DecisionContext)! with { Uses = null, RemindedAt = null, Version = 0 };
        var rule = GrantRules.CreateRule(grant);
        if (turn.Session.Plan.GrantMatch!.DeferredHosts is { IsDefault: false } deferred)
            rule = rule with { Reason = $"{rule.Reason} Another run asks for {GrantedHosts.FormatNames(deferred)}." };
        return turn.Approvals.TryPassGate((gate.At, planned with { Automatic = true, Rules = [rule] }), grant);
    }

    /// <summary>Asks for the grant, and ends the run once it is given. No step is ever dispatched.</summary>
    public void AdvanceGrantRequest()
    {
        var gate = turn.Session.Plan.Gates[0];
        if (turn.Session.Approvals is not [.., { State: ApprovalState.Approved } approval])
        {
            turn.Approvals.Request(0, gate.StepNumbers, gate.Quorum, gate.Rules, null);
            return;
        }

        foreach (var number in gate.StepNumbers) turn.EmitEvent(new StepSkipped { Step = number, Detail = "approved for future runs" });
        turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = Grant.FromApproval(approval)!.Describe() });
    }

    /// <summary>Returns true if the step can be dispatched. Otherwise the session waits for a lookup or for another approval.</summary>
    public bool TryPassStepCheck(int number, StepCheckResult? check)
    {
        switch (check)
        {
            case StepCheckResult.NeedsLookup:
                WaitForChangeLookup(number);
                return false;
            case StepCheckResult.NeedsApproval approval:
                turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, approval.Steps, approval.Quorum, approval.Rules, null);
                return false;
            default:
                return true;
        }
    }

    /// <summary>Records that the worker is ready, unless an earlier event already did. Does not send a command.</summary>
    private void WaitForChangeLookup(int number)
    {
        if (turn.Session.State == SessionState.Executing) return;
        var step = turn.Session.Plan.Steps[number - 1];
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = [new("change.recheck", $"Checking the policy's requirements for ticket {turn.Session.TicketId} again before the step starts.")],
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = turn.Session.Steps[number - 1].Attempt,
        });
    }

    /// <summary>Asks for an approval if the grant that approved the step no longer applies. Returns true if it did.</summary>
    public bool TryAskWithoutGrant(int next)
    {
        var session = turn.Session;
        if (TryAskAfterLostGrant(next) || TryAskAfterLostWindowGrant(next)) return true;
        if (!GrantRules.HasLostGrant(session, next, turn.DecisionContext)) return false;
        turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, [next], session.Plan.Steps[next - 1].Quorum, [GrantRules.Ended], null);
        return true;
    }

    /// <summary>Asks people once for the remaining steps of a gate whose grant no longer applies. Returns true if it did.</summary>
    private bool TryAskAfterLostGrant(int next)
    {
        var session = turn.Session;
        if ((StandingGrantRules.FindLoss(session, next, turn.DecisionContext) ?? FindExcessInItems(session, next)) is not { } problem) return false;
        var granted = StandingGrantRules.FindGrantedApproval(session, next)!;
        var remaining = granted.StepNumbers.RemoveAll(number => number < next || !session.Steps[number - 1].IsAhead);
        var reason = StandingGrantRules.Explain(session, problem);
        var rules = session.Plan.Gates[granted.Gate].Rules.Insert(0, reason);
        turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, remaining, granted.Quorum, rules, null);
        return true;
    }

    /// <summary>The outputs of a loop's own steps are known only when an item is about to use them.</summary>
    private static string? FindExcessInItems(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        if (!LoopItems.ListInnerOutputs(step).Any() || StandingGrantRules.FindGrantedApproval(session, number) is null) return null;
        var problems =
            from item in LoopTracker.ListNextItems(session, number)
            let problem = GrantedOutputs.FindExcess(session.Plan, step, new ItemBinder(session, step).ListInnerValues(item))
            where problem is not null
            select $"The loop is at {ItemFormatter.Mention(item)}. {problem}";
        return problems.FirstOrDefault();
    }

    /// <summary>Asks again if the step was approved before the window, and that approval's grant was revoked or suspended.</summary>
    private bool TryAskAfterLostWindowGrant(int next)
    {
        var session = turn.Session;
        if (WindowRules.FindLostGrant(session, next, turn.DecisionContext) is not var (request, reason)) return false;
        var remaining = request.StepNumbers.RemoveAll(number => number < next || !session.Steps[number - 1].IsAhead);
        turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, remaining, request.Quorum, request.Rules.Insert(0, reason), null);
        return true;
    }
}
