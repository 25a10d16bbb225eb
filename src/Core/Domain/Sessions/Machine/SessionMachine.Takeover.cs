using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles both sides of a lock takeover. See <see cref="LockTakeoverRules"/>.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision HandleTakeover(SessionTurn turn, TakeOverLocks command)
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
        RequestTakeoverApproval(turn);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Replaces the open approval, or asks again if people have approved the step. A step that needed nobody still needs nobody.</summary>
    private static void RequestTakeoverApproval(SessionTurn turn)
    {
        var session = turn.Session;
        if (session.OpenApproval?.Request is { } open)
        {
            VoidOpenApproval(turn);
            RequestApproval(turn, open.Gate, open.StepNumbers, open.Quorum, open.Rules, null, open.Worker);
            return;
        }

        var next = GetNextStepNumber(session);
        var covering = ApprovalGateEvaluator.GetCoveringApprovals(session, next, session.Steps[next - 1].Attempt);
        var voted = session.Approvals.LastOrDefault(a => !a.Request.Automatic && covering.Contains(a.Id))?.Request;
        if ((StandingGrantRules.FindGrantedApproval(session, next) ?? voted) is { } granted)
            RequestApproval(turn, ApprovalGateEvaluator.TakeoverGateIndex, [next], granted.Quorum, [], null, granted.Worker);
    }

    private static SessionDecision HandleYield(SessionTurn turn, YieldLocks command)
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

    /// <summary>
    /// Accepts an otherwise valid command only if the yielded locks are back. It does not wait for them, because the operator must be able to
    /// see the other run's result first.
    /// </summary>
    private static SessionDecision ReacquireAndRouteCommand(SessionTurn turn, SessionInput input)
    {
        var targets = PauseMessages.FormatNameList([.. turn.Session.YieldedTargets]);
        turn.EmitEvent(new SessionDirective { Directive = SessionDirective.Reacquire, Reason = $"locked {targets} again" });
        var decision = RouteCommand(turn, turn.Session, input);
        if (decision is not SessionDecision.Accepted)
            return decision;
        return turn.DecisionContext.Reacquisition switch
        {
            { Taken: true } => decision,
            { Locks: [var held, ..] } => SessionTurn.CreateRefusal(
                ApiError.TargetLocked, $"{held.Target} is locked by run {held.HeldBySession}. Try again when that run has ended"),
            _ => SessionTurn.CreateRefusal(ApiError.Unavailable, $"could not lock {targets}; try again"),
        };
    }

    /// <summary>Withholds a rollback if the session left its pause without reacquiring its locks, as when a question times out.</summary>
    private static bool TryPauseWithoutLocks(SessionTurn turn, SessionReason? cause)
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
