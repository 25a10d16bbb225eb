using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Identifies the changes that no rollback can reverse. Reads, checks, restarts, reloads and image cleanups do not count.</summary>
internal static class IrreversibleChangeRules
{
    /// <summary>Returns whether the step is such a change and has run, even partly.</summary>
    public static bool IsIrreversible(Session session, int number)
    {
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        var hasActed = step.Ask is null ? progress.MayHaveActed : progress.State == StepState.Succeeded;
        return (hasActed || progress.MayHaveRunUnrecorded) && !progress.IsEarlyCleanup && WouldBeIrreversible(session, step);
    }

    /// <summary>Returns whether the step is such a change once it has run.</summary>
    public static bool WouldBeIrreversible(Session session, PlannedStep step)
    {
        if (step is not { IsChange: true, EnforceReadOnly: false, Omitted: null })
            return false;
        var lacksRollback = step.Rollback is null ? IsChange(session.Plan, step) : HasIneffectiveRollback(session, step);
        return lacksRollback && !ReloadDetector.IsRestartOrReload(step) && !ReloadDetector.IsImageCleanup(step);
    }

    private static bool HasIneffectiveRollback(Session session, PlannedStep step)
    {
        if (step.Rollback!.Automatic)
            return RefusedUndoRules.IsUnsaved(session, step);
        return step is { Destructive: true, Ask: null } && StepEffectAnalyzer.HasEmptyRollback(step);
    }

    private static bool IsChange(SessionPlan plan, PlannedStep step)
    {
        if (step.Irreversible || step.Destructive)
            return true;
        // In prod, policy has accepted any other step without a rollback as a read or a check.
        if (plan.Environment == TargetEnvironment.Prod || IsCheck(plan, step) || IsConfinedToSandbox(step))
            return false;
        return StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Action == EffectAction.Change;
    }

    private static bool IsCheck(SessionPlan plan, PlannedStep step)
    {
        if (step.Phase != StepPhase.Main || step.IsIncludedCheck || step.IsRepeatableCheck)
            return true;
        return step.StepId is { } id && plan.Steps.Any(other => other.Preview?.PreviewStepId == id);
    }

    private static bool IsConfinedToSandbox(PlannedStep step) =>
        InterruptedStepAnalyzer.RunsOnlyOnWorker(step) && !StepConnectorRegistry.GetForStep(step).HasMachineAccess && step.Writable.IsDefaultOrEmpty;
}
