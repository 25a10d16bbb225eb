using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tells the rollbacks that restore files or data from the activations, which only make them take effect.</summary>
internal static class ActivationRules
{
    /// <summary>Returns whether a written rollback restarts or reloads services, or repeats its own step.</summary>
    public static bool IsWrittenActivation(PlannedStep step) => HasWrittenRollback(step) && (IsOwnRollback(step) || IsRolledBackByReload(step));

    public static bool IsRolledBackByReload(PlannedStep step) => HasWrittenRollback(step) && ReloadDetector.IsRepeatable(ToRollbackStep(step));

    /// <summary>A command that edits or renames files can be its own inverse, as a swap is, and so can SQL.</summary>
    public static bool IsOwnRollback(PlannedStep step)
    {
        if (!HasWrittenRollback(step) || !step.Command.Equals(step.Rollback!.Command))
            return false;
        if (SqlStepRules.IsSql(step))
            return false;
        var effects = HostCommandAnalyzer.Analyze(step, step.Command);
        return effects.Operations.All(operation => operation.Kind is not (HostOperationKind.Edit or HostOperationKind.Move));
    }

    /// <summary>Returns whether the step's rollback may change what a service reads.</summary>
    public static bool RestoresContent(PlannedStep step)
    {
        if (step.Rollback is { Automatic: true })
            return HostUndoRules.RestoresContent(step);
        return HasWrittenRollback(step) && !IsOwnRollback(step) && !ReloadDetector.IsRestartOrReload(ToRollbackStep(step));
    }

    /// <summary>Lists the hosts on which a step acts, or else a key for its other target.</summary>
    public static IEnumerable<string> ListPlaces(PlannedStep step)
    {
        if (TargetKinds.FindForStep(step) is not null || step.HasTargets)
            return step.ListTargets().Select(target => target.DisplayName);
        var changesWorker = !step.Writable.IsDefaultOrEmpty || StepConnectorRegistry.FindForStep(step) is { HasMachineAccess: true };
        return changesWorker ? ["the worker"] : [];
    }

    public static bool MayConfigure(PlannedStep change, PlannedStep reload) => SqlStepRules.MayBeConfiguredBy(reload, change);

    private static bool HasWrittenRollback(PlannedStep step) => step is { Rollback: { Automatic: false, Ask: null }, IsProvenReadOnly: false };

    private static PlannedStep ToRollbackStep(PlannedStep step) => step with { Command = step.Rollback!.Command };
}
