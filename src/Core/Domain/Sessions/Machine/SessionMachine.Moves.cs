using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Moves a run to another worker if its own cannot reach a target (ADR 50).</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns true if the inventory assigns all remaining targets of the step to other workers.</summary>
    private static bool TryMoveToSegment(SessionTurn turn, int next)
    {
        var session = turn.Session;
        if (next > session.Steps.Length || WorkerMoveRules.FindMoveBeforeStep(session, session.Plan.Steps[next - 1]) is not { } move)
            return false;
        turn.Placement.QueueForMove(move);
        return true;
    }

    /// <summary>Returns true if the gate stays closed, because the run has moved or no single worker can reach its targets.</summary>
    private static bool TryMoveAfterInspections(SessionTurn turn, PlannedGate gate, int next)
    {
        var (move, refusal) = WorkerMoveRules.DecideAfterInspections(turn.Session, gate);
        if (move is not null)
        {
            turn.Placement.QueueForMove(move);
        }
        else if (refusal is not null)
        {
            turn.EmitEvent(new StepFailed
            {
                Step = next,
                Attempt = turn.Session.Steps[next - 1].Attempt,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.Unreachable,
                Detail = refusal,
            });
            ApplyFailurePolicy(turn, turn.Session.Plan.Steps[next - 1], SessionReason.StepFailed);
        }

        return move is not null || refusal is not null;
    }

    /// <summary>Records the end of a step's attempt. Returns true if another worker continues the step.</summary>
    private static bool EndStepOrMove(SessionTurn turn, StepResultFrame frame, ref StepExecutionVerdict verdict, StopRequest? stop)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[frame.StepNumber - 1];
        var canContinue = verdict.Outcome != StepOutcome.Unknown && (stop is null || (stop.Pauses && verdict.Reason is null));
        var (move, refusal) = canContinue ? WorkerMoveRules.DecideAfterStep(session, step, verdict) : default;
        if (move is null && verdict.Reason is null && WorkerMoveRules.FindEarlierFailure(session, step) is { } host)
        {
            frame = frame with { Status = StepOutcome.Failed, Reason = host.Reason, ExitCode = host.ExitCode, Detail = $"failed on {host.Host}" };
            verdict = new(StepOutcome.Failed, host.Reason ?? StepReason.ExitCode);
        }

        if (verdict.Reason == StepReason.Unreachable && session.Steps[step.Number - 1].Hosts.IsEmpty)
            frame = frame with { Detail = WorkerMoveRules.NameWorkers(session, frame.Detail) };
        if (refusal is not null)
        {
            // A preview succeeds even if it has reached only some of its hosts.
            frame = frame with { Status = StepOutcome.NotRun, Reason = StepReason.Unreachable, ExitCode = null, Detail = refusal };
            verdict = new(StepOutcome.NotRun, StepReason.Unreachable);
        }

        EmitStepEnded(turn, frame, verdict);
        if (move is null)
            return false;
        RepeatOnNextWorker(turn, step.Number);
        if (turn.Session.PauseRequested is null)
            turn.Placement.QueueForMove(move);
        else
            AdvanceSession(turn);
        return true;
    }

    /// <summary>A read continues with its remaining hosts. A change repeats all of its previews, because they must come from one worker.</summary>
    private static void RepeatOnNextWorker(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var needsOneWorker = SegmentRules.NeedsOneWorker(session.Plan.Steps);
        var previews = session.Steps.Take(number - 1)
            .Where(step => needsOneWorker && step.Dispatched && session.Plan.Steps[step.Number - 1].IsDryRun);
        foreach (var step in previews.Append(session.Steps[number - 1]).Reverse())
        {
            turn.EmitEvent(new StepRetrying
            {
                Step = step.Number,
                Attempt = step.Attempt + 1,
                Reason = step.Reason,
                Approval = RetryGate.AsPlanned,
                Automatic = false,
                RepeatsHosts = needsOneWorker,
                ChangesWorker = true,
            });
        }
    }
}
