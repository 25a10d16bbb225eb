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
        var isAutomatic = step.Rollback is { IsAutomatic: true } || (request.Intent.WantsRollbacks && lacksRollback);
        if (isAutomatic && unsafeRollbacks.TryRemove(bound, step))
            return step with { Rollback = null, RequiresRollback = false, Irreversible = true };
        var isOptional = request.Intent.Rollback == DefaultRollback.IfPossible;
        var wantsRollback = !request.IsReadOnly && (step.InfersRollback || (lacksRollback && NeedsRollback(bound)));
        if (wantsRollback && TargetKinds.Find<IRollbackInferrer>(step)?.CanInferRollback(bound, request) == true)
        {
            var rollback = AutomaticRollback.Command with { IsOptional = isOptional, IsDefault = true };
            return step with { Rollback = rollback, RequiresRollback = true };
        }

        if (isOptional && ReloadsRestoredFiles(bound))
            return step with { Rollback = new(step.Command, step.Timeout, ["failure"]) { Become = step.Become, IsDefault = true } };
        if (lacksRollback && IrreversibleCommandRule.Applies(bound, request))
            return step with { Irreversible = true, IsIrreversibleByDefault = true };
        return step;
    }

    /// <summary>A rollback changes what a failure does, so a step gets one only if its caller wants that, or policy would refuse it.</summary>
    private bool NeedsRollback(PlannedStep bound) => request.Intent.WantsRollbacks || !IrreversibleCommandRule.Applies(bound, request);

    /// <summary>Such a reload is its own rollback. Otherwise, a rollback would restore the files before it and leave their change live.</summary>
    private bool ReloadsRestoredFiles(PlannedStep step) => step is { Rollback: null, Irreversible: false }
        && step.HostNames.Any(_restoredHosts.Contains)
        && ReloadDetector.IsRepeatable(step)
        && TargetKinds.Find<IRollbackInferrer>(step)?.IsActivation(step) == true;
}
