using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>
    /// Returns true if the session holds all target locks of its plan and the step is within its action budget or approved to exceed it.
    /// Otherwise the session waits for the locks or requests approval.
    /// </summary>
    private static bool TargetsReady(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        if (step.Targets.IsDefaultOrEmpty || (session.HoldsTargets && step.ActionBudget is null)) return true;
        if (turn.DecisionContext.Targets is not { Taken: true } targets)
        {
            WaitForTargets(turn, number);
            return false;
        }

        var attempt = session.Steps[number - 1].Attempt;
        if (ActionBudgets.UsedUp(step, targets.Actions, turn.Now) is not { } rule || session.Approved(number, attempt, Gates.Budget)) return true;
        OpenGate(turn, (Gates.Budget, Gates.Over(step, [rule])));
        return false;
    }

    /// <summary>Records when the command started waiting for target locks and which sessions hold them. The command is not sent yet.</summary>
    private static void WaitForTargets(SessionTurn turn, int number)
    {
        var session = turn.Session;
        if (session.TargetsWaitSince is not null && session.State == SessionState.Executing) return;
        var step = session.Plan.Steps[number - 1];
        var locks = turn.DecisionContext.Targets?.Locks ?? [];
        ImmutableArray<RuleHit> rules = locks.IsEmpty
            ? [new("target.locked", $"waiting for {string.Join(", ", step.Targets)}")]
            : [.. locks.Select(l => new RuleHit("target.locked", $"{l.Target} is locked by run {l.HeldBySession}"))];
        turn.Emit(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = rules,
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = session.Steps[number - 1].Attempt,
            Targets = SessionTargets.Of(session.Plan),
            WaitUntil = turn.Now + turn.Options.TargetWaitTimeout,
            Detail = rules[0].Reason,
        });
    }

    private static Decision SeeTargets(SessionTurn turn)
    {
        if (turn.Session.TargetsWaitSince is null || !turn.Session.Placement.Ready) return SessionTurn.NoOp("not_waiting");
        if (turn.DecisionContext.Targets is not { Taken: true }) return SessionTurn.NoOp("targets_held");
        GoOn(turn, dueNow: true);
        return turn.Done();
    }

    /// <summary>Releases the worker slot after a long wait for target locks. Otherwise the lock holders might never get a worker.</summary>
    private static Decision TargetsTime(SessionTurn turn)
    {
        if (turn.Session.TargetsWaitUntil > turn.Now) return SessionTurn.NoOp("not_due");
        Seek(turn, $"waiting for locked targets: {turn.Session.TargetsWaitFor}");
        return turn.Done();
    }
}
