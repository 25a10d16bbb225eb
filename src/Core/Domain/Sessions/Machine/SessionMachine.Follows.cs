using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Ends the reads that follow a log after a run's last change. Stopping one is its normal end, so the step succeeds.</summary>
internal static partial class SessionMachine
{
    /// <summary>Ends the run. The worker kills the command when it is released.</summary>
    private static SessionDecision CancelFollow(SessionTurn turn, CancelSession cancel)
    {
        var run = turn.Session.Run!;
        turn.Output.EnsureStepStarted();
        var running = turn.Session.Steps[run.Key.Step - 1].Hosts.Values.Where(host => host.State == StepState.Running).ToList();
        if (running.Count > 0)
            turn.Output.EmitHostProgress(run.Key, run.LastStreamSeq + 1, [.. running.Select(FollowRules.ToEndedFollow)]);
        turn.EmitEvent(new StepCompleted { Step = run.Key.Step, Attempt = run.Key.Attempt, Outcome = StepOutcome.Succeeded, Detail = cancel.Reason });
        for (var number = run.Key.Step + 1; number <= turn.Session.Steps.Length; number++)
            SkipStep(turn, number, cancel.Reason);
        if (ReadBatchRules.FindDeferredFailure(turn.Session, turn.Session.Steps.Length + 1) is { } failed)
            ApplyFailurePolicy(turn, failed, SessionReason.StepFailed);
        else
            turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = DescribeBypassedSteps(turn.Session) });
        return turn.ToAcceptedDecision();
    }
}
