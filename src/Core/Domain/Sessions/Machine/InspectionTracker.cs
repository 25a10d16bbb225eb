using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps the inspections of a run's changes, which precede their approval (ADR 47).</summary>
internal sealed class InspectionTracker(SessionTurn turn)
{
    /// <summary>Returns true if the gate must wait for the inspection of one of its steps.</summary>
    /// <param name="grantedStep">The read that a grant would approve. No other read is searched for credentials on a host.</param>
    public bool TryStart(PlannedGate gate, int? grantedStep)
    {
        if (gate.Automatic)
            return false;
        var session = turn.Session;
        var progress = gate.StepNumbers.Where(number => session.Plan.Steps[number - 1].InspectsItself)
            .Where(number => number == grantedStep || PrecedesApproval(session.Plan.Steps[number - 1]))
            .Select(number => session.Steps[number - 1])
            .FirstOrDefault(step => step.IsAhead && step.InspectedAttempt != step.Attempt);
        progress ??= PreviewFold.FindDueEstimate(session, gate, turn.DecisionContext);
        if (progress is null)
            return false;
        if (!session.Placement.Ready)
        {
            if (session.Placement.Kind == PlacementKind.Held) turn.Placement.QueueForWorker();
            return true;
        }

        var started = CreateInspectionStarted(progress.Number);
        var timeout = session.Plan.Steps[progress.Number - 1].Cluster is null ? PreviewEstimate.Timeout : PreviewEstimate.ClusterTimeout;
        if (progress.Estimate is not null)
            started = started with { ResultBy = turn.Now + timeout + turn.Options.ResultGracePeriod };
        turn.EmitEvent(started);
        return true;
    }

    /// <summary>Returns true if the next step must wait until a preview has been repeated.</summary>
    public bool TryStartRecheck(int next)
    {
        if (RecheckRules.FindDue(turn.Session, next) is not { } due)
            return false;
        turn.EmitEvent(CreateInspectionStarted(due.Step) with { Recheck = due.Kind, WaitingStep = next });
        return true;
    }

    private static bool PrecedesApproval(PlannedStep step) => !step.Inspection!.IsOnlyForGrant || step.Copy is { RefusedPaths: not null };

    private InspectionStarted CreateInspectionStarted(int number)
    {
        var session = turn.Session;
        var progress = session.Steps[number - 1];
        var lastAttempt = Math.Max(progress.Inspection?.Attempt ?? 0, progress.Recheck?.Progress.Attempt ?? 0);
        var duration = StepTimeoutCalculator.GetMaxDuration(session.Plan.Steps[number - 1], isRollback: false);
        return new()
        {
            Step = number,
            To = SessionState.Executing,
            Attempt = Math.Max(lastAttempt + 1, UnnumberedPreview.FirstAttempt),
            AssignmentId = session.Placement.Assignment!.Value,
            ResultBy = turn.Now + duration + turn.Options.ResultGracePeriod,
        };
    }

    public Continuation HandleResult(StepResultFrame frame)
    {
        var run = turn.Session.Run!;
        var recheck = RecheckRules.FindRunning(turn.Session.Steps[frame.StepNumber - 1]);
        var isEstimate = PreviewFold.FindRunningEstimate(turn.Session) is not null;
        var canBind = PreviewFold.BindsSingleTarget(turn.Session.Plan.Steps[frame.StepNumber - 1]);
        var wasStopped = run.Stop is not null || turn.Session.PauseRequested is not null;
        var outcome = frame.Status == StepOutcome.Succeeded ? StepOutcome.Succeeded : StepOutcome.Failed;
        turn.EmitEvent(new InspectionEnded
        {
            Step = frame.StepNumber,
            Outcome = wasStopped ? StepOutcome.Unknown : outcome,
            IsComplete = frame.IsPreviewComplete == true,
            Effect = canBind && frame is { Status: StepOutcome.Succeeded, Outputs: { IsDefault: false } and [var effect] } ? effect.Value : null,
            Unsaved = canBind ? frame.Unsaved : null,
            Findings = frame.Findings,
            IsUnreachable = frame.Reason == StepReason.Unreachable && turn.Session.Placement.Choice is not null,
            Detail = isEstimate && frame.Reason == StepReason.Cancelled ? "its target did not answer in time" : frame.Detail,
        });
        var onlyWarns = isEstimate || canBind || turn.Session.Plan.Steps[frame.StepNumber - 1].Inspection is { OnlyWarns: true };
        var isRefusal = !onlyWarns && frame.Reason is StepReason.BecomeRefused or StepReason.ExpectationFailed or StepReason.PolicyDenied;
        if (frame.Findings?.Refusal is { } refusal)
        {
            isRefusal = true;
            var reason = frame.Reason == StepReason.ExpectationFailed ? StepReason.ExpectationFailed : StepReason.CredentialError;
            frame = frame with { Reason = reason, Detail = refusal };
        }

        if (run.Stop is { Pauses: false } stop)
            return turn.Rollbacks.StartRequested(stop.RollbackStep, workerLost: false);
        if (!wasStopped && recheck is not null)
            return turn.Drift.HandleRecheckResult(turn.Session.Plan.Steps[frame.StepNumber - 1], recheck);
        if (wasStopped)
            return Continuation.Advance;
        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        if (!isRefusal)
            return CheckRequiredUndo(step);
        var isRefusedEarly = turn.Session.Plan.RunbookId != AdHocCommand.RunbookId && HasEarlierSteps(step);
        FailInspectedStep(step, frame.Reason!.Value, frame.Detail);
        return isRefusedEarly ? EndIfUnchanged(step) : turn.Failures.ApplyPolicy(step, SessionReason.StepFailed);
    }

    private Continuation CheckRequiredUndo(PlannedStep step)
    {
        if (RequiredUndoRules.FindRefusal(turn.Session, step) is not { } refusal)
            return Continuation.Advance;
        if (HasEarlierSteps(step) && RunControlRules.HasStartedChange(turn.Session))
            return Continuation.Advance;
        FailInspectedStep(step, StepReason.ExpectationFailed, refusal);
        return EndIfUnchanged(step);
    }

    /// <summary>Returns whether steps have yet to run before this one.</summary>
    private bool HasEarlierSteps(PlannedStep step) => turn.Session.GetNextStepNumber() < step.Number;

    private Continuation EndIfUnchanged(PlannedStep refused)
    {
        if (RunControlRules.HasStartedChange(turn.Session))
            return turn.Failures.ApplyPolicy(refused, SessionReason.StepFailed);
        var detail = $"{turn.Session.Labels.MentionWithName(refused.Number)} was refused, and nothing was changed";
        return turn.Cleanups.StopRun(SessionState.Failed, SessionReason.StepFailed, detail);
    }

    private void FailInspectedStep(PlannedStep step, StepReason reason, string? detail) => turn.EmitEvent(new StepFailed
    {
        Step = step.Number,
        Attempt = turn.Session.Steps[step.Number - 1].Attempt,
        Outcome = StepOutcome.NotRun,
        Reason = reason,
        Detail = detail,
    });

    /// <summary>Gives up a running inspection, which has changed nothing.</summary>
    public void Abandon()
    {
        if (turn.Session.Run is { IsInspection: true } run)
            turn.EmitEvent(new InspectionEnded { Step = run.Key.Step, Outcome = StepOutcome.Unknown });
    }

    public Continuation HandleLoss(SessionReason reason)
    {
        if (turn.Session.Run is { Stop: null } run && PreviewFold.FindRunningEstimate(turn.Session) is not null)
        {
            turn.EmitEvent(new InspectionEnded { Step = run.Key.Step, Outcome = StepOutcome.Failed, Detail = "the worker was lost" });
            return Continuation.Advance;
        }

        Abandon();
        var detail = "the worker was lost during the preview, which changes nothing. Resume the run to repeat it";
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = detail });
        return Continuation.Wait;
    }
}
