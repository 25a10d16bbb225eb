using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.Moves"/> to other workers, if its own cannot reach a target (ADR 50).</summary>
internal sealed class WorkerMoveTracker(SessionTurn turn)
{
    /// <summary>Returns true if the inventory assigns all remaining targets of the step to other workers.</summary>
    public bool TryMoveToSegment(int next)
    {
        var session = turn.Session;
        if (next > session.Steps.Length || WorkerMoveRules.FindMoveBeforeStep(session, session.Plan.Steps[next - 1]) is not { } move)
            return false;
        turn.Placement.QueueForMove(move);
        return true;
    }

    /// <summary>Moves the run, or fails the step if no single worker can reach its targets. Returns null if the gate can open.</summary>
    public Continuation? MoveAfterInspections(PlannedGate gate, int next)
    {
        var (move, refusal) = WorkerMoveRules.DecideAfterInspections(turn.Session, gate);
        if (move is not null)
        {
            turn.Placement.QueueForMove(move);
            return Continuation.Wait;
        }

        if (refusal is null)
            return null;
        turn.EmitEvent(new StepFailed
        {
            Step = next,
            Attempt = turn.Session.Steps[next - 1].Attempt,
            Outcome = StepOutcome.NotRun,
            Reason = StepReason.Unreachable,
            Detail = refusal,
        });
        return turn.Failures.ApplyPolicy(turn.Session.Plan.Steps[next - 1], SessionReason.StepFailed);
    }

    /// <summary>Records the end of a step's attempt. Returns null unless another worker continues the step.</summary>
    public Continuation? EndStepOrMove(StepResultFrame frame, ref StepExecutionVerdict verdict, StopRequest? stop)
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

        EmitStepEnded(frame, verdict);
        if (move is null)
            return null;
        RepeatOnNextWorker(step.Number);
        if (turn.Session.PauseRequested is not null)
            return Continuation.Advance;
        turn.Placement.QueueForMove(move);
        return Continuation.Wait;
    }

    /// <summary>A read continues with its remaining hosts. A change repeats all of its previews, because they must come from one worker.</summary>
    private void RepeatOnNextWorker(int number)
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

    private void EmitStepEnded(StepResultFrame frame, StepExecutionVerdict verdict)
    {
        var number = frame.StepNumber;
        var credentialIds = CredentialTracker.GetUsedCredentialIds(turn.Session, number, frame.CredentialIds);
        var shellChanges = ShellStateFold.FilterReportedChanges(turn.Session.Plan.Steps[number - 1], frame.ShellChanges);
        turn.EmitEvent(
            verdict.Reason is { } reason
                ? new StepFailed
                {
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                    Reason = reason,
                    IsUnchanged = verdict.IsUnchanged,
                    ShellChanges = shellChanges,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                }
                : new StepCompleted
                {
                    Outputs = frame.Outputs.IsDefaultOrEmpty ? default : frame.Outputs,
                    IsPreviewComplete = frame.IsPreviewComplete,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                    ShellChanges = shellChanges,
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                }
        );
    }
}
