using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Defines "restore anyway". An automatic rollback that stops at a change by somebody else reports a hash of the difference. An operator
/// accepts that hash for one rollback, so the worker overwrites nothing that the operator was not shown.
/// </summary>
internal static class RollbackConflictRules
{
    /// <summary>Returns the conflict that a rollback's result reports, or null.</summary>
    public static string? ReadId(Session session, StepResultFrame frame) =>
        frame is { Status: StepOutcome.Failed, Outputs.IsDefault: false, Outputs: [{ Name: SavedObject.ConflictOutputName, Value: var id }] }
        && id is { Length: > 0 and <= SavedObject.MaxConflictIdLength } && id.All(char.IsAsciiHexDigitLower)
        && session.Plan.Steps[frame.StepNumber - 1].Rollback is { Automatic: true }
            ? id
            : null;

    /// <summary>Returns the first of the steps whose rollback has a conflict, or null.</summary>
    public static StepProgress? FindConflictingStep(Session session, ImmutableArray<int> steps) =>
        steps.Select(number => session.Steps[number - 1]).FirstOrDefault(step => step.RollbackConflictId is not null);

    /// <summary>Returns the conflict that the current rollback may overwrite in a step, or null.</summary>
    public static string? FindAcceptedId(Session session, int step) =>
        session.Rollback?.AcceptedConflictId is { } id && id == session.Steps[step - 1].RollbackConflictId ? id : null;

    /// <summary>Returns why a request cannot restore anyway. Returns null if it can, or does not ask to.</summary>
    public static string? FindProblem(Session session, RollBackSession command)
    {
        if (command.AcceptedConflictId is not { } id)
            return null;
        ImmutableArray<int> steps = session.State != SessionState.Paused ? []
            : command.StepNumber is { } number ? [number] : RollbackStepSelector.SelectAllSteps(session);
        return FindConflictingStep(session, steps) switch
        {
            null => $"cannot restore anyway: the run is not paused at conflict {id} in the requested steps. Roll back without restoring anyway",
            var step when step.RollbackConflictId == id => null,
            var step => $"the conflict of step {step.Number} is {step.RollbackConflictId}, not {id}. "
                + $"To review it, run 'cavra run logs {session.Id} --step {step.Number}'",
        };
    }
}
