using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Keeps a pending pause or cancellation. It is immediate if no command is running. Otherwise it takes effect when the command finishes or
/// is stopped, and the run keeps its locks, its login and its output until then.
/// </summary>
internal sealed class StopTracker(SessionTurn turn)
{
    public SessionDecision HandlePause(PauseSession pause)
    {
        var session = turn.Session;
        if (session.Run is null && !(pause.When == PauseAt.Host && WaveRules.IsInMiddleOfRound(session, session.GetNextStepNumber())))
        {
            turn.Approvals.VoidOpen();
            turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Detail = pause.Reason });
            return turn.ToAcceptedDecision();
        }

        if (session.Run is { Stop: not null }) return SessionTurn.CreateNoOp("already_stopping");
        if (session.PauseRequested is not null && pause.When != PauseAt.Now) return SessionTurn.CreateNoOp("already_pausing");
        turn.EmitEvent(new SessionDirective
        {
            Directive = "pause",
            Reason = pause.Reason,
            AfterStep = true,
            AfterHost = pause.When == PauseAt.Host,
            StopBy = pause.When == PauseAt.Now ? GetDeadline() : null,
        });
        return turn.ToAcceptedDecision();
    }

    /// <summary>Pauses and returns true if a pending pause takes effect before the step.</summary>
    public bool TryPauseBeforeStep(int next)
    {
        var session = turn.Session;
        if (session.PauseRequested is not { } reason || (session.PausesAfterHost && WaveRules.IsInMiddleOfRound(session, next)))
            return false;
        var detail = reason + PauseMessages.DescribeRemainingHosts(session, next);
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Detail = detail }, session.PauseRequestedBy);
        return true;
    }

    /// <summary>Pauses and returns true if a pending pause has interrupted the step or has held back its rollout.</summary>
    public bool TryPauseAfterFailure(int number, StepReason reason, string? failure)
    {
        if (turn.Session.PauseRequested is not { } pauseReason)
            return false;
        if (reason == StepReason.Cancelled)
        {
            PauseDuringStep(number);
            return true;
        }

        if (!WasRolloutHeldByPause(turn.Session, number))
            return false;
        var detail = $"{pauseReason}; {turn.Session.Labels.Mention(number)} {failure}";
        turn.EmitStop(SessionState.Paused, SessionReason.StepFailed, detail);
        return true;
    }

    /// <summary>
    /// Returns whether the step's failures are within its rollout's tolerance and the pause kept other hosts from starting. An operator
    /// then decides how to continue.
    /// </summary>
    private static bool WasRolloutHeldByPause(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        if (step is not { Rollout: { } rollout, Wave: null } || session.Plan.FindRoundForStep(number) is not null)
            return false;
        if (!session.Placement.StopsBetweenHosts) return false;
        var hosts = session.Steps[number - 1].Hosts;
        var failed = step.Hosts.Where(h => hosts.GetValueOrDefault(h.Name) is { State: StepState.Failed }).ToList();
        return step.Hosts.Any(h => !hosts.ContainsKey(h.Name))
            && failed.Count < rollout.StopAfter
            && !failed.Exists(h => step.Hosts.IndexOf(h) < rollout.Canary || hosts[h.Name].Reason == StepReason.HostKeyChanged);
    }

    /// <summary>
    /// Pauses in the middle of a step. The remaining work becomes a new attempt that starts on resume and skips the hosts that succeeded.
    /// New approval is required only if the command would run a second time somewhere.
    /// </summary>
    private void PauseDuringStep(int number)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        var progress = turn.Session.Steps[number - 1];
        var wouldRepeat = step.Hosts.IsDefaultOrEmpty
            ? progress.Outcome != StepOutcome.NotRun
            : progress.Hosts.Values.Any(h => h.State == StepState.Failed);
        turn.EmitEvent(new StepRetrying
        {
            Step = number,
            Attempt = progress.Attempt + 1,
            Reason = StepReason.Cancelled,
            Approval = wouldRepeat ? DirectiveRules.GetRetryGate(step, progress) : RetryGate.None,
            Automatic = false,
        });
        var detail = turn.Session.PauseRequested + PauseMessages.DescribeRemainingHosts(turn.Session, number)
            + PauseMessages.DescribeInterruption(step, progress);
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Detail = detail }, turn.Session.PauseRequestedBy);
    }

    public DateTimeOffset GetDeadline() => turn.Now + StepTimeoutCalculator.GetStopTimeout(turn.Session, turn.Options);

    public void CancelAtOnce(CancelSession cancel)
    {
        if (turn.Session.Run?.Key is { } key)
        {
            RunEnded ended = key.IsRollback
                ? new RollbackCompleted { Step = key.Step, Attempt = key.Attempt, Outcome = StepOutcome.Unknown, Reason = StepReason.Cancelled }
                : new StepFailed { Step = key.Step, Attempt = key.Attempt, Outcome = StepOutcome.Unknown, Reason = StepReason.Cancelled };
            turn.EmitEvent(ended);
        }

        turn.EmitEvent(new SessionCancelled
        {
            To = SessionState.Cancelled,
            Reason = cancel.Backout ? SessionReason.Backout : SessionReason.CancelledByOperator,
            Detail = CleanupRules.ListDue(turn.Session).IsEmpty ? cancel.Reason : $"{cancel.Reason}; the cleanup did not run",
        });
    }

    /// <summary>Returns false if the cancellation takes effect immediately, as a second one does.</summary>
    public bool TryCancelAfterGrace(CancelSession cancel)
    {
        var session = turn.Session;
        if (cancel.Backout || session is not { IsReconciling: false, Run: { IsInspection: false, Stop: not { Cancels: true } } run }
            || StepGrace.GetSeconds(session.Plan.Steps[run.Key.Step - 1]) == 0)
            return false;
        turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = cancel.Reason, StopBy = GetDeadline() });
        return true;
    }

    /// <summary>Ends the run after its command has ended. Returns false if it was not cancelled, or a cleanup comes first.</summary>
    public bool TryFinishCancellation(Run execution)
    {
        var session = turn.Session;
        if (execution.Stop is not { Cancels: true } stop || session.Cleanup?.Started.StepNumbers.Contains(execution.Key.Step) == false)
            return false;
        var detail = CleanupRules.ListDue(session).IsEmpty ? stop.Reason : $"{stop.Reason}; the cleanup did not run";
        turn.EmitStop(SessionState.Cancelled, SessionReason.CancelledByOperator, detail, stop.RequestedBy);
        return true;
    }
}
