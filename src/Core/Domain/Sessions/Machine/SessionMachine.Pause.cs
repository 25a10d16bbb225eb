using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Pauses: at once where nothing runs, else after what has begun, or after that was ended.</summary>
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
    /// Whether a step ended with a failure that its rollout allows, and has hosts that did not begin because of the pause: people say how it goes
    /// on.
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
    /// The pause came in the middle of a step. What is left of it is a further attempt, which leaves out the hosts on which it succeeded and
    /// begins when somebody lets the session go on. Nobody is asked again unless the command would run a second time somewhere.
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
