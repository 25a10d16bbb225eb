using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Decides whether an undo may cancel a paused run. The cancellation must change nothing, and lose no way to reverse a change.</summary>
internal static class PausedRunUndoRules
{
    public static bool CanCancel(Session run) => run.State == SessionState.Paused && FindObstacle(run) is null;

    /// <summary>Returns why a paused run cannot be undone yet and what to do instead, or null.</summary>
    public static string? FindObstacle(Session run)
    {
        if (run.IsReconciling || !run.Orphans.IsEmpty || UnattendedRunRules.HasUnknownOutcome(run))
            return $"A command of run {run.Id} may still be running. Check that it has ended, cancel the run, and then undo it.";
        var rollbacks = RollbackStepSelector.SelectAllSteps(run).Select(number => run.Plan.Steps[number - 1]);
        if (!rollbacks.All(step => IsRunByUndo(run, step)))
            return $"Run {run.Id} has not finished, and has a rollback that an undo would not run. Roll it back instead.";
        if (!CleanupRules.ListDue(run).IsEmpty)
            return $"The cleanup of run {run.Id} has not run. Cancel the run, and undo it after its cleanup.";
        return null;
    }

    private static bool IsRunByUndo(Session run, PlannedStep step) =>
        step.Rollback!.Automatic ? UndoableChangeFinder.IsAutomatic(step) : run.Plan.RunbookId == AdHocCommand.RunbookId;
}
