using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Handles pause requests. A pause is immediate if no command is running; otherwise it takes effect when the running work finishes or is
/// stopped.
/// </summary>
internal static partial class SessionMachine
{
    private static Decision Pause(SessionTurn turn, PauseSession pause)
    {
        var session = turn.Session;
        if (session.Run is null && !(pause.When == PauseAt.Host && Waves.IsAmidHosts(session, NextStep(session))))
        {
            VoidGate(turn);
            turn.Emit(new SessionPaused { To = SessionState.Paused, Detail = pause.Reason });
            return turn.Done();
        }

        if (session.Run is { Stop: not null }) return SessionTurn.NoOp("already_stopping");
        if (session.PauseRequested is not null && pause.When != PauseAt.Now) return SessionTurn.NoOp("already_pausing");
        turn.Emit(new SessionDirective
        {
            Directive = "pause",
            Reason = pause.Reason,
            AfterStep = true,
            AfterHost = pause.When == PauseAt.Host,
            StopBy = pause.When == PauseAt.Now ? turn.Now + turn.Options.StopTimeout : null,
        });
        return turn.Done();
    }

    /// <summary>
    /// Returns whether the step's failures are within its rollout's tolerance and the pause kept other hosts from starting. An operator
    /// then decides how to continue.
    /// </summary>
    private static bool WasHeld(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        if (step is not { Rollout: { } rollout, Wave: null } || session.Plan.RoundOf(number) is not null) return false;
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
    private static void PauseInStep(SessionTurn turn, int number)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        var progress = turn.Session.Steps[number - 1];
        var repeats = step.Hosts.IsDefaultOrEmpty
            ? progress.Outcome != StepOutcome.NotRun
            : progress.Hosts.Values.Any(h => h.State == StepState.Failed);
        turn.Emit(new StepRetrying
        {
            Step = number,
            Attempt = progress.Attempt + 1,
            Reason = StepReason.Cancelled,
            Approval = repeats ? ApprovalOfRetry(step, progress) : RetryGate.None,
            Automatic = false,
        });
        var words = turn.Session.PauseRequested + PauseWords.Left(turn.Session, number) + PauseWords.Cut(step, progress);
        turn.Emit(new SessionPaused { To = SessionState.Paused, Detail = words }, turn.Session.PauseRequestedBy);
    }
}
