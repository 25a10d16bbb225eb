using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>Plans each step without asking policy about it: its target, its default rollback, its locks and what must be saved for it.</summary>
internal sealed class StepPlanner
{
    private readonly CompileRequest _request;
    private readonly UnsafeRollbackRule _unsafeRollbacks;
    private readonly RollbackDefaults _defaults;
    private readonly HashSet<int> _readOnlySteps = [];
    private readonly HashSet<string> _changedHosts = new(StringComparer.Ordinal);
    private bool _rollsBackEarlier;
    private bool _canRepeatChecks;

    public StepPlanner(CompileRequest request, InputValidationResult inputs)
    {
        _request = request;
        Binder = new(request, inputs);
        _unsafeRollbacks = new(Binder.Context);
        _defaults = new(request, _unsafeRollbacks);
    }

    public StepBinder Binder { get; }

    /// <summary>Plans the next step, and returns it beside its source with any default rollback.</summary>
    public (PlannedStep Planned, RunbookStep Step) PlanStep(int number, StepPhase phase, RunbookStep written)
    {
        written = Binder.AddInputTypes(written);
        var planned = Binder.Bind(number, phase, written, _rollsBackEarlier);
        if (written.IsPreview)
            return (PlanAccess(planned, written), written);

        var step = _defaults.Apply(PlainWordsRule.Apply(written, planned, _request), planned);
        // A rollback can need credentials and shell variables of its own.
        if (!ReferenceEquals(step, written))
            planned = Binder.Bind(number, phase, step, _rollsBackEarlier);
        _rollsBackEarlier |= step is { RequiresRollback: true, Rollback: not null };

        planned = ReadOnEveryHost(PlanAccess(planned, step));
        if (SecretInputBinder.FindDerivedProblem(planned) is { } secretProblem)
            Binder.ValueProblems.TryAdd(number, secretProblem);
        var isChange = !planned.IsProvenReadOnly;
        planned = planned with
        {
            RequiresRollback = planned is { OnFailure: OnFailure.Rollback, Rollback: not null },
            SkipsLocks = isChange && !step.Lock && TargetKinds.DescribeAccess(planned).Locks.Any(),
            IsIncludedCheck = isChange && step.IsCheck,
            DeclinesPreview = isChange && planned is { HasTargets: true, Preview: null, TypedFolder: null } && _request.DeclinesPreview(step),
            IsRepeatableCheck = _canRepeatChecks && IsRepeatableCheck(planned, step),
        };
        _canRepeatChecks |= planned is { HostChange: not null, Undo: null, Rollback.Automatic: true };
        return (planned, step);
    }

    /// <summary>Returns the next stage. Call it after all steps are planned, because the blast radius depends on all of them.</summary>
    public StepDecider CreateDecider() => new(_request, _readOnlySteps, _changedHosts.Count, Binder.Context.Denials, _unsafeRollbacks);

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
    private PlannedStep PlanAccess(PlannedStep planned, RunbookStep step)
    {
        planned = ProveReadOnly(planned, step);
        var isPlainRead = _readOnlySteps.Contains(planned.Number) || planned.IsProvenReadOnly;
        planned = planned with { IsProvenReadOnly = isPlainRead || IsPrivilegedRead(planned) };
        planned = TargetKinds.Find<IChangePlanner>(step)?.PlanChange(planned, step, Binder.Context) ?? planned;
        planned = OfferUndo(planned, step);
        if (isPlainRead || !step.Lock || TargetKinds.DescribeAccess(planned).Locks.ToList() is not [_, ..] locks)
            return planned;

        ImmutableArray<string> targets = [.. planned.Targets.Union(locks, StringComparer.Ordinal)];

        if (!planned.IsProvenReadOnly && !locks.Exists(planned.Targets.Contains) && TargetKinds.Find<ILockPlanner>(step) is { } scopes)
            return planned with { Targets = targets, LockedTargets = [.. planned.Targets, .. scopes.ListScopes(planned, _request)] };

        // A run can narrow a lock to the scopes that a dry run has touched, but not one that an author has declared.
        var isDeclared = planned.Undo is null && locks.Exists(name => TargetLockNames.HasScopes(name) && planned.Targets.Contains(name));
        return planned with
        {
            Targets = targets,
            // An action budget is counted under the locks.
            LockedTargets = planned is { IsProvenReadOnly: true, ActionBudget: null } ? planned.Targets : isDeclared ? targets : default,
        };
    }

    /// <summary>The worker reports once what a step has saved, so a step that runs item by item gets no offer.</summary>
    private PlannedStep OfferUndo(PlannedStep planned, RunbookStep step)
    {
        if (planned is not { IsChange: true, EnforceReadOnly: false, RunsByItem: false, Omitted: null } || !_request.CanOfferUndo(step))
            return planned;
        var reversal = TargetKinds.Find<IUndoRules>(step)?.ForecastOffer(planned, step) ?? Reversal.None;
        return reversal == Reversal.None ? planned : planned with { OfferedUndo = new(reversal, (int)_request.SavedCopyLifetime.TotalSeconds) };
    }

    /// <summary>A check is repeated within another step's rollback, so it must need nothing but the logins to its hosts.</summary>
    private bool IsRepeatableCheck(PlannedStep planned, RunbookStep step) =>
        step is { Ask: null, Rollback: null, Credentials: [], Writable: [] }
        && !step.ListNamedTargets().Any()
        && planned is { HostChange: null, Template: null, Files.IsDefaultOrEmpty: true }
        && planned.Terminal is null or { Sources: [], Line: null or { ReceivesState: false } }
        && !StepConnectorRegistry.GetForStep(planned).HandlesMultipleHosts
        && ReadOnlyStepAnalyzer.IsRollbackUnnecessary(planned, _request.Profile, _request.Policy);

    /// <summary>An ad hoc read that fails on one host, as when <c>grep</c> finds nothing, still runs on the others.</summary>
    private PlannedStep ReadOnEveryHost(PlannedStep planned) =>
        _request.Intent.ToleratesFailedReads && planned is { IsProvenReadOnly: true, Rollout: { } rollout }
            ? planned with { Rollout = rollout with { StopAfter = planned.Hosts.Length } }
            : planned;

    private bool IsPrivilegedRead(PlannedStep planned)
    {
        // Restricting a database client changes its arguments, which a host's sudo rules for a runbook can name exactly.
        planned = planned with { EnforceReadOnly = _request.Intent.InfersSqlEffects };
        var hostVariants = planned.Terminal is { State.IsDefaultOrEmpty: false } ? StepShellState.SplitByState(planned) : [];
        return hostVariants.Prepend(planned).All(variant => ReadOnlyStepAnalyzer.IsPrivilegedRead(variant, _request.Profile, _request.Policy));
    }
}
