using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a host that differs from its approved preview from causing an outage (ADR 47).</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns true if the next step must wait until a preview has been repeated.</summary>
    private static bool TryStartRecheck(SessionTurn turn, int next)
    {
        if (RecheckRules.FindDue(turn.Session, next) is not { } due)
            return false;
        turn.EmitEvent(CreateInspectionStarted(turn, due.Step) with { Recheck = due.Kind, WaitingStep = next });
        return true;
    }

    /// <summary>Holds back the stop if the later step would not start.</summary>
    private static void HandleRecheckResult(SessionTurn turn, PlannedStep later, RecheckProgress recheck)
    {
        var session = turn.Session;
        if (recheck.Kind == RecheckKind.AfterStop || RecheckRules.FindObjection(recheck) is not { } objection)
        {
            AdvanceSession(turn);
            return;
        }

        // Retrying the stop is how an operator asks for a new diff.
        var stop = session.Plan.Steps[recheck.WaitingStep - 1];
        var restarts = RunOutage.Find(session)?.SelectRestarts() ?? [];
        var wantsPreview = recheck.Kind == RecheckKind.BeforeStop
            ? HostPreviews.ListsMatches(later) || recheck.WaitingAttempt > 1
            : ProbeScript.IsCheckedBeforeRun(later);
        if (restarts.IsEmpty && wantsPreview && objection.Reason == StepReason.DigestMismatch && CanPreviewAgain(session, later))
        {
            AskAgain(turn, [stop.Number, .. ListOutdatedSteps(session, later)]);
            return;
        }

        turn.EmitEvent(new StepFailed
        {
            Step = stop.Number,
            Attempt = recheck.WaitingAttempt,
            Outcome = StepOutcome.NotRun,
            Reason = objection.Reason!.Value,
            Detail = $"held back, because {turn.Session.Labels.Mention(later.Number)} would not start on {objection.Host}: {objection.Detail}",
        });
        if (TryHandleDriftInOutage(turn, stop, canAsk: false))
            return;
        if (session.Plan.RunbookId == AdHocCommand.RunbookId)
            ApplyFailurePolicy(turn, stop, SessionReason.StepFailed);
        else
            PauseUnlessUnattended(
                turn, stop.Number, SessionReason.StepFailed, $"{turn.Session.Labels.Mention(later.Number)} did not match its approved preview");
    }

    /// <summary>Handles a step that was refused on a host while the run keeps a service down.</summary>
    private static bool TryHandleDriftInOutage(SessionTurn turn, PlannedStep step, bool canAsk = true)
    {
        var session = turn.Session;
        var progress = session.Steps[step.Number - 1];
        var isDrift = progress is { Reason: StepReason.DigestMismatch } or { Reason: StepReason.ExpectationFailed, Outcome: StepOutcome.NotRun };
        if (!isDrift || step.Guard is not null || PromptStateFold.NeedsNewApproval(session, step) || RunOutage.Find(session) is not { } outage)
            return false;
        if (outage.SelectRestarts() is { IsEmpty: false } restarts)
        {
            StartRollback(turn, restarts, AfterRollback.Fail, SessionReason.StepFailed);
            return true;
        }

        if (step.OnFailure == OnFailure.Rollback && outage.IsEndedBy(RollbackStepSelector.SelectStepsAfterFailure(session, step.Number)))
            return false;
        var isOutdated = progress is { Reason: StepReason.DigestMismatch, MayHaveActed: false };
        var asksForApproval = step.Inspection is not null || HostPreviews.ListsMatches(step);
        if (canAsk && isOutdated && asksForApproval && CanPreviewAgain(session, step))
            AskAgain(turn, ListOutdatedSteps(session, step));
        else
            PauseUnlessUnattended(
                turn, step.Number, SessionReason.StepFailed, $"{turn.Session.Labels.MentionWithName(step.Number)} failed. {outage.Description}");
        return true;
    }
}
