using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Inspects changes before their approval is requested (ADR 47).</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns true if the gate must wait for the inspection of one of its steps.</summary>
    /// <param name="grantedStep">The read that a grant would approve. No other read is searched for credentials on a host.</param>
    private static bool TryStartInspection(SessionTurn turn, PlannedGate gate, int? grantedStep)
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

        var started = CreateInspectionStarted(turn, progress.Number);
        var timeout = session.Plan.Steps[progress.Number - 1].Cluster is null ? StepEstimate.Timeout : StepEstimate.ClusterTimeout;
        if (progress.Estimate is not null)
            started = started with { ResultBy = turn.Now + timeout + turn.Options.ResultGracePeriod };
        turn.EmitEvent(started);
        return true;
    }

    private static bool PrecedesApproval(PlannedStep step) => !step.Inspection!.IsOnlyForGrant || step.Copy is { RefusedPaths: not null };

    private static InspectionStarted CreateInspectionStarted(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var progress = session.Steps[number - 1];
        var lastAttempt = Math.Max(progress.Inspection?.Attempt ?? 0, progress.Recheck?.Progress.Attempt ?? 0);
        var duration = StepTimeoutCalculator.GetMaxDuration(session.Plan.Steps[number - 1], isRollback: false);
        return new()
        {
            Step = number,
            To = SessionState.Executing,
            Attempt = Math.Max(lastAttempt + 1, PlannedInspection.FirstAttempt),
            AssignmentId = session.Placement.Assignment!.Value,
            ResultBy = turn.Now + duration + turn.Options.ResultGracePeriod,
        };
    }

    private static SessionDecision HandleInspectionResult(SessionTurn turn, StepResultFrame frame)
    {
        var run = turn.Session.Run!;
        // A worker that has restarted sends its hosts with the result, and has lost the report.
        if (frame.Reason == StepReason.WorkerLost || !frame.Hosts.IsDefaultOrEmpty)
        {
            HandleLostStepExecution(turn, "restarted", StepReason.WorkerLost, SessionReason.WorkerLost, WorkerLossEvidence.Gone);
            return turn.ToAcceptedDecision(frame.LastStreamSeq);
        }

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
            StartRequestedRollback(turn, stop.RollbackStep, workerLost: false);
        else if (!wasStopped && recheck is not null)
            HandleRecheckResult(turn, turn.Session.Plan.Steps[frame.StepNumber - 1], recheck);
        else if (!wasStopped && isRefusal)
            FailInspectedStep(turn, frame);
        else
            AdvanceSession(turn);
        return turn.ToAcceptedDecision(frame.LastStreamSeq);
    }

    private static void FailInspectedStep(SessionTurn turn, StepResultFrame frame)
    {
        turn.EmitEvent(new StepFailed
        {
            Step = frame.StepNumber,
            Attempt = turn.Session.Steps[frame.StepNumber - 1].Attempt,
            Outcome = StepOutcome.NotRun,
            Reason = frame.Reason!.Value,
            Detail = frame.Detail,
        });
        ApplyFailurePolicy(turn, turn.Session.Plan.Steps[frame.StepNumber - 1], SessionReason.StepFailed);
    }

    /// <summary>Gives up a running inspection, which has changed nothing.</summary>
    private static void AbandonInspection(SessionTurn turn)
    {
        if (turn.Session.Run is { IsInspection: true } run)
            turn.EmitEvent(new InspectionEnded { Step = run.Key.Step, Outcome = StepOutcome.Unknown });
    }

    private static void HandleLostInspection(SessionTurn turn, SessionReason reason)
    {
        if (turn.Session.Run is { Stop: null } run && PreviewFold.FindRunningEstimate(turn.Session) is not null)
        {
            turn.EmitEvent(new InspectionEnded { Step = run.Key.Step, Outcome = StepOutcome.Failed, Detail = "the worker was lost" });
            AdvanceSession(turn);
            return;
        }

        AbandonInspection(turn);
        var detail = "the worker was lost during the preview, which changes nothing. Resume the run to repeat it";
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = detail });
    }

    /// <summary>Asks again for a step that was approved with an undo, which its target has since found impossible.</summary>
    private static bool TryAskWithoutUndo(SessionTurn turn, int number)
    {
        if (!RefusedUndoRules.WasHeldBack(turn.Session, turn.Session.Plan.Steps[number - 1]))
            return false;
        AskAgain(turn, number);
        return true;
    }
}
