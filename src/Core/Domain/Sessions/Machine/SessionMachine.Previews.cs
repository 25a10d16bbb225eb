using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    private const int MaxListAttempts = 3;

    /// <summary>
    /// Previews a step again and asks for a new approval if its preview differs and was made by another release, which may describe the same
    /// change differently. The new preview is from the current release, so a second difference fails the step. A changed list of
    /// matches also asks again, unless it keeps changing.
    /// </summary>
    private static bool TryRepeatPreview(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        if (TryHandleDriftInOutage(turn, step))
            return true;
        var progress = session.Steps[number - 1];
        if (progress is not { Reason: StepReason.DigestMismatch, MayHaveActed: false }
            || PreviewFold.FindProgress(session, step) is not { } preview)
            return false;
        var isUpgraded = progress.WorkerRelease is { } release && preview.WorkerRelease != release;
        var canListAgain = HostPreviews.ListsMatches(step) && CanPreviewAgain(session, step);
        if (!isUpgraded && !canListAgain)
            return false;
        AskAgain(turn, ListOutdatedSteps(session, step));
        return true;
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
    private static void AskAgain(SessionTurn turn, params int[] steps)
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

        AdvanceSession(turn);
    }

    /// <summary>
    /// Pauses if a host or database differs from the approved preview. The worker has left it as it was, and a retry asks again.
    /// </summary>
    private static bool TryPauseAtPreviewMismatch(SessionTurn turn, int number)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        if (turn.Session.Steps[number - 1].Reason != StepReason.DigestMismatch || !PreviewFold.PausesAtMismatch(turn.Session, step))
            return false;
        PauseUnlessUnattended(
            turn, number, SessionReason.StepFailed,
            RunOutage.AddToDetail(turn.Session, $"{turn.Session.Labels.Mention(number)} did not match its approved preview"),
            ". Retry it to approve a new preview, or roll back the run");
        return true;
    }
}
