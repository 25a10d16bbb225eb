using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>Chooses the rollback that a step gets without asking for one. Call it for each step in order.</summary>
internal sealed class RollbackDefaults(CompileRequest request, UnsafeRollbackRule unsafeRollbacks)
{
    private readonly ProfileRules _profile = EnvironmentProfileCatalog.GetRules(request.Profile);
    private readonly HashSet<string> _restoredHosts = new(StringComparer.Ordinal);

    /// <summary>Returns the step with its default, or the same instance if none applies.</summary>
    /// <param name="bound">The step as it was written, with its inputs and target.</param>
    public RunbookStep Apply(RunbookStep step, PlannedStep bound)
    {
        step = Choose(step, bound);
        if (step.Rollback is not null)
            _restoredHosts.UnionWith(bound.HostNames);
        return step;
    }

    private RunbookStep Choose(RunbookStep step, PlannedStep bound)
    {
        var lacksRollback = StepFailureRules.LacksRollback(step, bound.Phase, step.Destructive, _profile);
        var isAutomatic = step.Rollback is { IsAutomatic: true } || (request.InfersRollbacks && lacksRollback);
        if (isAutomatic && unsafeRollbacks.TryRemove(bound, step))
            return step with { Rollback = null, RequiresRollback = false, Irreversible = true };
        // Saving files needs a shell and free space, which could stop a step that has always run. Only steps that need a rollback get one.
        var wantsRollback = request is { InfersRollbacks: true, IsReadOnly: false } && (step.InfersRollback || lacksRollback);
        if (wantsRollback && TargetKinds.Find<IRollbackInferrer>(step)?.CanInferRollback(bound, request) == true)
        {
            var rollback = AutomaticRollback.Command with { IsOptional = request.IsAdHoc, IsDefault = true };
            return step with { Rollback = rollback, RequiresRollback = true };
        }

        if (request.IsAdHoc && ReloadsRestoredFiles(bound))
            return step with { Rollback = new(step.Command, step.Timeout, ["failure"]) { Become = step.Become, IsDefault = true } };
        if (lacksRollback && IrreversibleCommandRule.Applies(bound, request))
            return step with { Irreversible = true };
        return step;
    }

    /// <summary>Such a reload is its own rollback. Otherwise, a rollback would restore the files before it and leave their change live.</summary>
    private bool ReloadsRestoredFiles(PlannedStep step) => step is { Rollback: null, Irreversible: false }
        && step.HostNames.Any(_restoredHosts.Contains)
        && ReloadDetector.IsRepeatable(step)
        && TargetKinds.Find<IRollbackInferrer>(step)?.IsActivation(step) == true;
}
