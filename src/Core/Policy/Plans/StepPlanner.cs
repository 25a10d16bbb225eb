using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Plans each step without asking policy about it: its target, its default rollback, its locks and what its hosts must save.</summary>
internal sealed class StepPlanner
{
    private readonly CompileRequest _request;
    private readonly HostChangePlanner _changePlanner;
    private readonly UnsafeRollbackRule _unsafeRollbacks;
    private readonly RollbackDefaults _defaults;
    private readonly HashSet<int> _readOnlySteps = [];
    private readonly HashSet<string> _changedHosts = new(StringComparer.Ordinal);
    private bool _rollsBackEarlier;

    public StepPlanner(CompileRequest request, InputValidationResult inputs)
    {
        _request = request;
        _changePlanner = new(request, inputs.Values);
        _unsafeRollbacks = new(request.PredatesV1);
        _defaults = new(request, _changePlanner, _unsafeRollbacks);
        Binder = new(request, inputs);
    }

    public StepBinder Binder { get; }

    /// <summary>Plans the next step, and returns it beside its source with any default rollback.</summary>
    public (PlannedStep Planned, RunbookStep Step) PlanStep(int number, StepPhase phase, RunbookStep written)
    {
        written = Binder.AddInputTypes(written);
        var planned = Binder.Bind(number, phase, written, _rollsBackEarlier);
        var step = _defaults.Apply(written, planned);
        // A rollback can need credentials and shell variables of its own.
        if (!ReferenceEquals(step, written))
            planned = Binder.Bind(number, phase, step, _rollsBackEarlier);
        _rollsBackEarlier |= step is { RequiresRollback: true, Rollback: not null };

        planned = ProveReadOnly(planned, step);
        planned = ReadOnEveryHost(ConfineAndLock(planned, step));
        planned = _changePlanner.AddHostChange(planned, step);
        return (planned with { RequiresRollback = planned is { OnFailure: OnFailure.Rollback, Rollback: not null } }, step);
    }

    /// <summary>Returns the next stage. Call it after all steps are planned, because the blast radius depends on all of them.</summary>
    public StepDecider CreateDecider() => new(_request, _readOnlySteps, _changedHosts.Count, _changePlanner, _unsafeRollbacks);

    private PlannedStep ProveReadOnly(PlannedStep planned, RunbookStep step)
    {
        // A read-only run omits the other steps, so it must also omit the steps that need their shell state.
        var lacksShellState = _request.IsReadOnly && !(planned.Terminal?.Sources ?? []).All(_readOnlySteps.Contains);
        if (!lacksShellState && ReadOnlyStepAnalyzer.IsProvenReadOnly(planned, _request.Profile, _request.Policy))
        {
            _readOnlySteps.Add(planned.Number);
            return planned;
        }

        // A step that depends on another step's answer or output is not proven read-only either, so no remaining step waits for an omitted one.
        if (_request.IsReadOnly)
            return planned with { Omitted = planned.Omitted ?? "this run is read-only", Template = null };
        if (planned.Omitted is null && step.Ask is null)
            _changedHosts.UnionWith(planned.HostNames.Concat(step.Wave?.TargetHosts ?? []));
        return planned;
    }

    /// <summary>
    /// Locks the step's target like a declared one, so that two runs cannot restart the same service concurrently. Reads lock only what they
    /// declare, so they neither block other runs nor wait for them.
    /// </summary>
    private PlannedStep ConfineAndLock(PlannedStep planned, RunbookStep step)
    {
        if (_readOnlySteps.Contains(planned.Number))
            return Binder.Confine(planned with { IsProvenReadOnly = true }, isReadOnly: true);
        var isPrivilegedRead = IsPrivilegedRead(planned);
        planned = Binder.Confine(planned with { IsProvenReadOnly = isPrivilegedRead }, isReadOnly: false);
        var locks = StepTarget.ForStep(planned).LockNames.ToList();
        if (!step.Lock || locks.Count == 0)
            return planned with { SkipsLocks = _request.HasTenthFormat && locks.Count > 0 && !isPrivilegedRead && !step.IsPreview };
        return planned with
        {
            Targets = [.. planned.Targets.Union(locks, StringComparer.Ordinal)],
            // An action budget is counted under the locks.
            LockedTargets = isPrivilegedRead && planned.ActionBudget is null ? planned.Targets : default,
        };
    }

    /// <summary>An ad hoc read that fails on one host, as when <c>grep</c> finds nothing, still runs on the others.</summary>
    private PlannedStep ReadOnEveryHost(PlannedStep planned) =>
        _request.IsAdHoc && planned is { IsProvenReadOnly: true, IsDryRun: false, Rollout: { } rollout }
            ? planned with { Rollout = rollout with { StopAfter = planned.Hosts.Length } }
            : planned;

    private bool IsPrivilegedRead(PlannedStep planned)
    {
        // Restricting a database client changes its arguments, which a host's sudo rules for a runbook can name exactly.
        planned = planned with { EnforceReadOnly = _request.IsAdHoc };
        var hostVariants = planned.Terminal is { State.IsDefaultOrEmpty: false } ? StepShellState.SplitByState(planned) : [];
        return hostVariants.Prepend(planned).All(variant => ReadOnlyStepAnalyzer.IsPrivilegedRead(variant, _request.Profile, _request.Policy));
    }
}
