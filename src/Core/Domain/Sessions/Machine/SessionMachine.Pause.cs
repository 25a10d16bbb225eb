using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Handles pause requests. A pause is immediate if no command is running; otherwise it takes effect when the running work finishes or is
/// stopped.
/// </summary>
internal static partial class SessionMachine
{
    private static SessionDecision HandlePause(SessionTurn turn, PauseSession pause)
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
            StopBy = pause.When == PauseAt.Now ? GetStopDeadline(turn) : null,
        });
        return turn.ToAcceptedDecision();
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
    private static void PauseDuringStep(SessionTurn turn, int number)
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
            Approval = wouldRepeat ? GetRetryGate(step, progress) : RetryGate.None,
            Automatic = false,
        });
        var detail = turn.Session.PauseRequested + PauseMessages.DescribeRemainingHosts(turn.Session, number)
            + PauseMessages.DescribeInterruption(step, progress);
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Detail = detail }, turn.Session.PauseRequestedBy);
    }

    private static DateTimeOffset GetStopDeadline(SessionTurn turn) => turn.Now + StepTimeoutCalculator.GetStopTimeout(turn.Session, turn.Options);
}
