using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps the locks that a run takes over or yields. See <see cref="LockTakeoverRules"/>.</summary>
internal sealed class TakeoverTracker(SessionTurn turn)
{
    public SessionDecision HandleTakeover(TakeOverLocks command)
    {
        var session = turn.Session;
        var takeovers = command.Takeovers.RemoveAll(offer => LockTakeoverRules.IsRequested(session, offer));
        if (takeovers.IsEmpty && !session.Takeovers.IsEmpty)
            return SessionTurn.CreateNoOp("already_requested");
        if (takeovers.IsEmpty || !LockTakeoverRules.CanRequest(session))
            return SessionTurn.CreateRefusal(ApiError.NothingToTakeOver, $"run {session.Id} is not waiting for a lock that a paused run holds");
        if (!command.IsEndConfirmed && takeovers.FirstOrDefault(offer => offer.HasUnknownOutcome) is { } unknown)
        {
            return SessionTurn.CreateRefusal(ApiError.EndNotConfirmed,
                $"a command of run {unknown.HeldBySession} has an unknown outcome and may still be running. Confirm that it has ended");
        }

        turn.EmitEvent(new SessionDirective { Directive = SessionDirective.TakeOver, Reason = command.Reason, Takeovers = takeovers });
        RequestApprovalAgain();
        return turn.ToAcceptedDecision();
    }

    /// <summary>Replaces the open approval, or asks again if people have approved the step. A step that needed nobody still needs nobody.</summary>
    private void RequestApprovalAgain()
    {
        var session = turn.Session;
        if (session.OpenApproval?.Request is { } open)
        {
            turn.Approvals.VoidOpen();
            turn.Approvals.Request(open.Gate, open.StepNumbers, open.Quorum, open.Rules, null, open.Worker);
            return;
        }

        var next = session.GetNextStepNumber();
        var covering = ApprovalGateEvaluator.GetCoveringApprovals(session, next, session.Steps[next - 1].Attempt);
        var voted = session.Approvals.LastOrDefault(a => !a.Request.Automatic && covering.Contains(a.Id))?.Request;
        if ((StandingGrantRules.FindGrantedApproval(session, next) ?? voted) is { } granted)
            turn.Approvals.Request(ApprovalGateEvaluator.TakeoverGateIndex, [next], granted.Quorum, [], null, granted.Worker);
    }

    public SessionDecision HandleYield(YieldLocks command)
    {
        var session = turn.Session;
        if (session.State != SessionState.Paused || session.PausedSeq != command.Takeover.PauseEventId)
            return SessionTurn.CreateRefusal(ApiError.NotPaused, "the run has continued since the takeover was requested");
        if (session.TakenOverBy == command.Successor && !session.ActedOn.Overlaps(command.Takeover.Targets))
            return SessionTurn.CreateNoOp("already_yielded");
        turn.EmitEvent(new SessionDirective
        {
            Directive = SessionDirective.Yield,
            Reason = command.Reason,
            Takeovers = [command.Takeover],
            TakenOverBy = command.Successor,
        });
        return turn.ToAcceptedDecision();
    }

    /// <summary>Withholds a rollback if the session left its pause without reacquiring its locks, as when a question times out.</summary>
    public bool TryPauseWithoutLocks(SessionReason? cause)
    {
        if (turn.Session.YieldedTargets.IsEmpty)
            return false;
        turn.EmitEvent(new SessionPaused
        {
            To = SessionState.Paused,
            Reason = cause,
            Detail = $"the rollback has not started, because run {turn.Session.TakenOverBy} took over this run's lock",
        });
        return true;
    }
}
