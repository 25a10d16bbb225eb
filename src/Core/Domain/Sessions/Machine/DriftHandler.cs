using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles a target that differs from its approved preview, and keeps it from causing an outage (ADR 47).</summary>
internal sealed class DriftHandler(SessionTurn turn)
{
    private const int MaxListAttempts = 3;

    /// <summary>Returns null if the step did not fail because its target differs from what was approved.</summary>
    public Continuation? HandleMismatch(int number) =>
        AskWithoutUndo(number) ?? RepeatPreview(number) ?? PauseAtMismatch(number);

    /// <summary>Holds back the stop if the later step would not start.</summary>
    public Continuation HandleRecheckResult(PlannedStep later, RecheckProgress recheck)
    {
        var session = turn.Session;
        if (recheck.Kind == RecheckKind.AfterStop || RecheckRules.FindObjection(recheck) is not { } objection)
            return Continuation.Advance;

        // Retrying the stop is how an operator asks for a new diff.
        var stop = session.Plan.Steps[recheck.WaitingStep - 1];
        var restarts = RunOutage.Find(session)?.SelectRestarts() ?? [];
        var wantsPreview = recheck.Kind == RecheckKind.BeforeStop
            ? HostPreviews.ListsMatches(later) || recheck.WaitingAttempt > 1
            : ProbeScript.IsCheckedBeforeRun(later);
        if (restarts.IsEmpty && wantsPreview && objection.Reason == StepReason.DigestMismatch && CanPreviewAgain(session, later))
            return AskAgain([stop.Number, .. ListOutdatedSteps(session, later)]);

        turn.EmitEvent(new StepFailed
        {
            Step = stop.Number,
            Attempt = recheck.WaitingAttempt,
            Outcome = StepOutcome.NotRun,
            Reason = objection.Reason!.Value,
            Detail = $"held back, because {turn.Session.Labels.Mention(later.Number)} would not start on {objection.Host}: {objection.Detail}",
        });
        if (HandleDriftInOutage(stop, canAsk: false) is { } handled)
            return handled;
        if (session.Plan.RunbookId == AdHocCommand.RunbookId)
            return turn.Failures.ApplyPolicy(stop, SessionReason.StepFailed);
        return turn.Failures.PauseUnlessUnattended(
            stop.Number, SessionReason.StepFailed, $"{turn.Session.Labels.Mention(later.Number)} did not match its approved preview");
    }

    /// <summary>Asks again for a step that was approved with an undo, which its target has since found impossible.</summary>
    private Continuation? AskWithoutUndo(int number)
    {
        if (!RefusedUndoRules.WasHeldBack(turn.Session, turn.Session.Plan.Steps[number - 1]))
            return null;
        return AskAgain(number);
    }

    /// <summary>
    /// Previews a step again and asks for a new approval if its preview differs and was made by another release, which may describe the same
    /// change differently. The new preview is from the current release, so a second difference fails the step. A changed list of
    /// matches also asks again, unless it keeps changing.
    /// </summary>
    private Continuation? RepeatPreview(int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        if (HandleDriftInOutage(step) is { } handled)
            return handled;
        var progress = session.Steps[number - 1];
        if (progress is not { Reason: StepReason.DigestMismatch, MayHaveActed: false }
            || PreviewFold.FindProgress(session, step) is not { } preview)
            return null;
        var isUpgraded = progress.WorkerRelease is { } release && preview.WorkerRelease != release;
        var canListAgain = HostPreviews.ListsMatches(step) && CanPreviewAgain(session, step);
        if (!isUpgraded && !canListAgain)
            return null;
        return AskAgain(ListOutdatedSteps(session, step));
    }

    /// <summary>
    /// Pauses if a host or database differs from the approved preview. The worker has left it as it was, and a retry asks again.
    /// </summary>
    private Continuation? PauseAtMismatch(int number)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        if (turn.Session.Steps[number - 1].Reason != StepReason.DigestMismatch || !PreviewFold.PausesAtMismatch(turn.Session, step))
            return null;
        return turn.Failures.PauseUnlessUnattended(
            number, SessionReason.StepFailed,
            RunOutage.AddToDetail(turn.Session, $"{turn.Session.Labels.Mention(number)} did not match its approved preview"),
            ". Retry it to approve a new preview, or roll back the run");
    }

    /// <summary>Handles a step that was refused on a host while the run keeps a service down. Returns null for any other.</summary>
    private Continuation? HandleDriftInOutage(PlannedStep step, bool canAsk = true)
    {
        var session = turn.Session;
        var progress = session.Steps[step.Number - 1];
        var isDrift = progress is { Reason: StepReason.DigestMismatch } or { Reason: StepReason.ExpectationFailed, Outcome: StepOutcome.NotRun };
        if (!isDrift || step.Guard is not null || PromptStateFold.NeedsNewApproval(session, step) || RunOutage.Find(session) is not { } outage)
            return null;
        if (outage.SelectRestarts() is { IsEmpty: false } restarts)
            return turn.Rollbacks.Start(restarts, AfterRollback.Fail, SessionReason.StepFailed);

        if (step.OnFailure == OnFailure.Rollback && outage.IsEndedBy(RollbackStepSelector.SelectStepsAfterFailure(session, step.Number)))
            return null;
        var isOutdated = progress is { Reason: StepReason.DigestMismatch, MayHaveActed: false };
        var asksForApproval = step.Inspection is not null || HostPreviews.ListsMatches(step);
        if (canAsk && isOutdated && asksForApproval && CanPreviewAgain(session, step))
            return AskAgain(ListOutdatedSteps(session, step));
        return turn.Failures.PauseUnlessUnattended(
            step.Number, SessionReason.StepFailed, $"{turn.Session.Labels.MentionWithName(step.Number)} failed. {outage.Description}");
    }

    private static bool CanPreviewAgain(Session session, PlannedStep step) =>
        PreviewFold.FindProgress(session, step) is { } preview && session.Steps[preview.Number - 1].Attempt < MaxListAttempts;

    /// <summary>Lists a step, its preview and the later steps that one new approval should cover too.</summary>
    private static int[] ListOutdatedSteps(Session session, PlannedStep step)
    {
        var later = session.Plan.Steps.Skip(step.Number)
            .Where(other => session.Steps[other.Number - 1].State == StepState.Approved && HostPreviews.AreShared(step, other));
        return [PreviewFold.FindProgress(session, step)!.Number, step.Number, .. later.Select(other => other.Number)];
    }

    /// <summary>The run continues at the step that is retried last.</summary>
    private Continuation AskAgain(params int[] steps)
    {
        var session = turn.Session;
        foreach (var repeated in steps.Distinct().OrderDescending())
        {
            turn.EmitEvent(new StepRetrying
            {
                Step = repeated,
                Attempt = session.Steps[repeated - 1].Attempt + 1,
                Reason = session.Steps[repeated - 1].Reason,
                Approval = RetryGate.AsPlanned,
                Automatic = false,
            });
        }

        return Continuation.Advance;
    }
}
