using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Recognizes an undo whose previews have found nothing to restore, so that nobody is asked to approve it.</summary>
internal static class EmptyUndoRules
{
    public const string Detail = "there is nothing to undo, so no approval was requested and nothing was changed";

    public static bool IsEmpty(Session session) =>
        session.Plan.RunbookId == PlannedUndo.RunbookId && session.Plan.Steps.All(step => HasNoEffect(step, session.Steps[step.Number - 1]));

    /// <summary>Returns whether a step of an undo was skipped, because its target was already as it was before the change.</summary>
    public static bool WasNeedless(Session undo, PlannedStep step) =>
        undo.Steps[step.Number - 1].State == StepState.Skipped && PreviewFold.FindProgress(undo, step) is { Findings.HasSaved: false };

    /// <summary>A written rollback has no preview, so its effect is unknown.</summary>
    private static bool HasNoEffect(PlannedStep step, StepProgress progress)
    {
        if (step.IsDryRun)
            return progress is { State: StepState.Succeeded, IsPreviewComplete: true, Findings.HasSaved: false };
        return step is { Undo: not null, Preview: not null } && progress is { IsAhead: true, ActedBefore: false };
    }
}
