using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Corrects a step's <see cref="OfferedUndo"/> with what its worker has found.</summary>
internal static class OfferedUndoRules
{
    /// <summary>Returns the findings of the step itself, or those of its dry run until it has ended.</summary>
    public static ChangeFindings? FindFindings(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        return HasEnded(progress) ? progress.Findings : PreviewFold.FindProgress(session, PreviewFold.WithEstimate(session, step))?.Findings;
    }

    public static Reversal GetReversal(Session session, PlannedStep step)
    {
        var planned = step.OfferedUndo!.Reversal;
        var progress = session.Steps[step.Number - 1];
        return FindFindings(session, step) switch
        {
            // A step that ended without findings has saved nothing.
            null when progress is { Outcome: StepOutcome.Succeeded or StepOutcome.Failed, ActedBefore: false } => Reversal.None,
            { Loss: not null, HasSaved: false, Kept: null } when !progress.ActedBefore => Reversal.None,
            { Loss: not null } => Reversal.Partial,
            _ => planned,
        };
    }

    /// <summary>Returns whether the step's preview has found that none of its changes can be saved.</summary>
    public static bool IsWithdrawn(Session session, PlannedStep step) =>
        step is { OfferedUndo: not null, HostChange: null } && FindFindings(session, step) is { Loss: not null, HasSaved: false, Kept: null };

    /// <summary>Returns whether the step has ended without changing its target.</summary>
    public static bool HasChangedNothing(Session session, PlannedStep step) => step.OfferedUndo is not null
        && session.Steps[step.Number - 1] is { ActedBefore: false, Findings: { HasSaved: false, Loss: null, Kept: null } } progress
        && HasEnded(progress);

    /// <summary>Returns the step as a requested undo sees it: with an automatic rollback, or without any undo.</summary>
    public static PlannedStep ToUndone(Session session, PlannedStep step)
    {
        if (step.OfferedUndo is not { } offered)
            return step;

        // Each host reports for itself, so RefusedUndoRules decides on a change on hosts.
        if (step.HostChange is null && (GetReversal(session, step) == Reversal.None || HasChangedNothing(session, step)))
            return step with { OfferedUndo = null };
        var rollback = new RollbackAction(new() { Argv = [AdHocCommand.AutoRollback] }, step.TimeoutSeconds, []);
        rollback = rollback with { Become = step.HostChange?.Account };
        return step with { Rollback = rollback with { Automatic = true, LifetimeSeconds = offered.LifetimeSeconds }, Irreversible = false };
    }

    private static bool HasEnded(StepProgress progress) => progress.Outcome is StepOutcome.Succeeded or StepOutcome.Failed or StepOutcome.Unknown;
}
