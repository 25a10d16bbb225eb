using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Selects the steps to roll back, in reverse order: those that may have made changes and define a rollback.</summary>
internal static class RollbackStepSelector
{
    /// <summary>Returns every step that can be rolled back. Used when an operator requests a rollback.</summary>
    public static ImmutableArray<int> SelectAllSteps(Session session) => SelectSteps(session, static (_, _) => true);

    /// <summary>
    /// Returns the steps to roll back after a failure. The failed step is omitted if its rollback conditions exclude failures.
    /// </summary>
    public static ImmutableArray<int> SelectStepsAfterFailure(Session session, int failedStep) => SelectSteps(session, (step, rollback) =>
        step != failedStep || rollback.Conditions.IsDefaultOrEmpty || rollback.Conditions.Contains("failure", StringComparer.Ordinal));

    /// <summary>Returns the steps to roll back after a step has lost its worker.</summary>
    public static ImmutableArray<int> SelectStepsAfterLoss(Session session, int lostStep) => session.Plan.Steps[lostStep - 1] switch
    {
        _ when session.Cleanup is not null => [],
        // In prod, a step with a rollback pauses only if its author asked for that.
        { OnFailure: OnFailure.Pause, Guard: null } when session.Plan.Environment == TargetEnvironment.Prod => [],
        { Rollback: not null } or { OnFailure: OnFailure.Rollback } => SelectStepsAfterFailure(session, lostStep),
        _ => [],
    };

    public static bool CanRollBack(Session session, int step) => session.Plan.Steps[step - 1].Rollback is { } rollback
        && !session.HasFinishedChanges
        && !session.Steps[step - 1].IsEarlyCleanup
        && !RefusedUndoRules.HasRunUnsaved(session, session.Plan.Steps[step - 1])
        && (rollback.Ask is null ? session.Steps[step - 1].MayHaveActed : session.Steps[step - 1].State == StepState.Succeeded);

    private static ImmutableArray<int> SelectSteps(Session session, Func<int, RollbackAction, bool> predicate)
    {
        var found = ImmutableArray.CreateBuilder<int>();
        for (var number = session.Steps.Length; number >= 1; number--)
            if (CanRollBack(session, number) && predicate(number, session.Plan.Steps[number - 1].Rollback!)) found.Add(number);
        return HostRollbackOrder.PutFilesBeforeServices(session.Plan, found.DrainToImmutable());
    }
}
