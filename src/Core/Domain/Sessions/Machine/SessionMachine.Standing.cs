using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles the run that asks for a standing approval, and the runs that use one.</summary>
internal static partial class SessionMachine
{
    /// <summary>Asks for the grant, and ends the run once it is given. No step is ever dispatched.</summary>
    private static void AdvanceGrantRequest(SessionTurn turn)
    {
        var gate = turn.Session.Plan.Gates[0];
        if (turn.Session.Approvals is not [.., { State: ApprovalState.Approved } approval])
        {
            turn.Approvals.Request(0, gate.StepNumbers, gate.Quorum, gate.Rules, null);
            return;
        }

        foreach (var number in gate.StepNumbers) SkipStep(turn, number, "approved for future runs");
        turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = Grant.FromApproval(approval)!.Describe() });
    }

    /// <summary>Opens a gate under the run's standing approval and returns true, or asks people and tells them why.</summary>
    private static bool TryPassGateUnderGrant(SessionTurn turn, (int At, PlannedGate Gate) gate, StepCheckResult? check)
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

    /// <summary>The outputs of a loop's own steps are known only when an item is about to use them.</summary>
    private static string? FindExcessInItems(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        if (!LoopItems.ListInnerOutputs(step).Any() || StandingGrantRules.FindGrantedApproval(session, number) is null) return null;
        var problems =
            from item in ListNextItems(session, number)
            let problem = GrantedOutputs.FindExcess(session.Plan, step, new ItemBinder(session, step).ListInnerValues(item))
            where problem is not null
            select $"The loop is at {ItemFormatter.Mention(item)}. {problem}";
        return problems.FirstOrDefault();
    }

    /// <summary>Asks people once for the remaining steps of a gate whose grant no longer applies. Returns true if it did.</summary>
    private static bool TryAskAfterLostGrant(SessionTurn turn, int next)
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
}
