using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Compiles a runbook or an ad hoc request into a plan, in the stages that <see cref="RunStages"/> lists. Compilation is pure, so runs that
/// start from the same request can share the result. Checks that depend on users are in <see cref="PlanApproverResolver"/>.
/// </summary>
public sealed class PlanCompiler
{
    private readonly InputValidationResult _inputs;
    private readonly ProfileRules _profile;
    private readonly ValidationMode _mode;
    private readonly List<Refusal> _problems;
    private readonly PlanInterner _interner = new();
    private CompileRequest _request;
    private List<(PlannedStep Planned, RunbookStep Step)> _steps = [];

    private PlanCompiler(CompileRequest request, InputValidationResult inputs, ValidationMode mode, List<Refusal> problems)
    {
        _request = request;
        _inputs = inputs;
        _profile = EnvironmentProfileCatalog.GetRules(request.Profile);
        _mode = mode;
        _problems = problems;
    }

    /// <summary>Compiles the plan. Problems are ordered by priority, and the first one supplies the response's error code.</summary>
    public static CompiledPlan Compile(CompileRequest request)
    {
        using var scope = PlanningScope.OpenIfMissing();
        if (request is not { IsUnattended: true, OmitsDefaultProtection: false, InspectsChanges: true })
            return CompileOnce(request);

        // An unattended run that asks nobody has no reviewer for a preview, and its saved copies would pile up.
        var unreviewed = CompileOnce(request with { OmitsDefaultProtection = true });
        return unreviewed.Plan?.Gates.Any(gate => !gate.Automatic) == true ? CompileOnce(request) : unreviewed;
    }

    private static CompiledPlan CompileOnce(CompileRequest request)
    {
        var profile = EnvironmentProfileCatalog.GetRules(request.Profile);
        var runbook = request.Runbook.ForEnvironment(profile.Environment);
        var problems = new List<Refusal>();
        if (!runbook.Environments.Contains(profile.Environment))
            problems.Add(PlanValidator.CreateEnvironmentRefusal(runbook, profile));
        var mode = request.Mode ?? ValidationModeRules.GetDefaultMode(runbook, profile.Environment);
        if (ValidationModeRules.ValidateMode(mode, runbook, profile.Environment) is { } modeProblem)
            problems.Add(Refusal.Create(ApiError.ValidationModeNotAllowed, modeProblem));
        var declarations = OpenSqlInputs.ListDeclarations(request, runbook);
        var inputs = new SecretInputSealer(request, runbook, declarations).ValidateAndSeal();
        if (!inputs.IsValid)
            return new CompiledPlan(null, [.. problems, PlanValidator.CreateInvalidInputsRefusal(inputs)]);

        runbook = SecretInputSealer.DeclareAsText(runbook, inputs);
        var compiled = new PlanCompiler(request with { Runbook = runbook }, inputs, mode, problems).RunStages();
        return compiled with { InputsDigest = GrantBinding.ComputeInputsDigest(inputs), Definition = GrantBinding.CreateDefinition(request, inputs) };
    }

    private CompiledPlan RunStages()
    {
        var waves = ExpandSteps();
        var planner = PlanSteps();
        var decider = AskPolicy(planner);
        var earlierProblems = _problems.ToList();
        Validate(planner.Binder, waves, decider);
        if (FindOmittedInputs() is { } omitted)
            return new CompiledPlan(null, [.. earlierProblems, omitted]);
        _problems.AddRange(LoopPlanner.Apply(_request, _steps));
        var (gatePlanner, gates) = PlanGates();
        var inspections = PlanPreviews(gates);
        PlanFailures();
        PlanPrivacy();
        var plan = PlanAssembler.Assemble(_request, _mode, _steps, gatePlanner, gates);
        return new CompiledPlan(plan, [.. _problems])
        {
            Estimates = [.. inspections.Estimates],
            PreviewReads = [.. inspections.Reads],
            Hosts = SessionFactsBuilder.GroupHostsByLabels(plan, _request.Inventory.Get<InventoryHost>()),
            Warnings = [.. ListWarnings(plan)],
        };
    }

    /// <summary>Fixes the steps and their order: each kind's defaults, each wave of a rolling update or queue, and preview steps.</summary>
    private WavePlanner ExpandSteps()
    {
        _request = QueueGrouper.Apply(_request, _inputs);
        foreach (var defaults in TargetKinds.ListAll<IStepDefaults>())
            _request = _request with { Runbook = defaults.AddDefaults(_request, _inputs.Values) };
        var hosts = _request.Inventory.Get<InventoryHost>();
        var waves = new WavePlanner(hosts, _profile.Environment, _inputs.Values) { SkippedHosts = _request.SkippedHosts };
        var runbook = StepPreview.InsertPreviewSteps(waves.ExpandRollingUpdates(_request.Runbook));
        if (_request.UsesRunApproval)
            runbook = PreviewHoister.HoistPreviews(runbook, _inputs.Values);
        _request = _request with { Runbook = runbook };
        return waves;
    }

    /// <summary>Gives each step its target, rollback, locks and credentials.</summary>
    private StepPlanner PlanSteps()
    {
        var planner = new StepPlanner(_request, _inputs);
        foreach (var (phase, written) in _request.Runbook.EnumerateAllSteps())
        {
            PlanningScope.Cancellation.ThrowIfCancellationRequested();
            var (planned, step) = planner.PlanStep(_steps.Count + 1, phase, written);
            _steps.Add((_interner.InternStep(planned), step));
        }

        foreach (var completer in TargetKinds.ListAll<IPlanCompleter>())
            completer.CompletePlan(_steps, planner.Binder.Context);
        return planner;
    }

    private StepDecider AskPolicy(StepPlanner planner)
    {
        var decider = planner.CreateDecider();
        _steps = [.. RepeatedStepMerger.MarkRepeatedSteps(_steps.Select(entry => (Decide(entry.Planned, entry.Step), entry.Step)))];
        return decider;

        PlannedStep Decide(PlannedStep planned, RunbookStep step)
        {
            PlanningScope.Cancellation.ThrowIfCancellationRequested();
            return _interner.InternStep(decider.Decide(planner.Binder.AddSavedNames(planned), step));
        }
    }

    private void Validate(StepBinder binder, WavePlanner waves, StepDecider decider)
    {
        var hostProblems = binder.Context.HostResolver.Problems;
        foreach (var (number, problem) in PerHostOutputResolver.ValidateHostCoverage([.. _steps.Select(s => s.Planned)]))
            hostProblems.TryAdd(number, problem);
        foreach (var (key, problem) in waves.Problems)
            hostProblems.Set(_steps.FindIndex(s => s.Step.Wave?.Key == key) + 1, problem.Message, problem.Cause);
        Refusal?[] unresolved = [.. binder.Context.ListRefusals(), .. binder.ConditionProblems, _request.Requirements?.Refusal];
        _problems.AddRange(unresolved.OfType<Refusal>());
        _problems.AddRange(PlanValidator.ValidateSteps(_request, _steps.FindAll(s => s.Planned.Omitted is null), binder.ValueProblems, _profile));
        if (SegmentRules.Validate(_steps.ConvertAll(s => s.Planned), _request.Runbook.WorkerRequirements) is { } unreachable)
            _problems.Add(unreachable);
        if (decider.HasTooManyQuorums)
            _problems.Add(Refusal.Create(ApiError.QuorumUnsatisfiable,
                "A step's approval requirements are too complex to combine into one approval rule. "
                    + "Name fewer approver groups in the step, or in the policy requirements that match it."));
    }

    /// <summary>Without its target, a read cannot be told from a change.</summary>
    private Refusal? FindOmittedInputs() => _problems.Exists(problem => TargetErrorCodes.All.Any(code => problem.Code == code))
        ? null
        : OmittedInputRule.FindRefusal(_request.Runbook, _inputs, _steps.Select(entry => entry.Planned));

    private (GatePlanner Planner, ImmutableArray<PlannedGate> Gates) PlanGates()
    {
        var commands = _steps.FindAll(s => s.Planned is { Omitted: null, Ask: null });
        var autoApproval = new AutoApprovalEvaluator(_request.Profile, _request.Policy);
        var all = _steps.ConvertAll(s => s.Planned);
        var planner = new GatePlanner(commands, all, autoApproval, _request.Mode is not null, _request.Emergency);
        var gates = planner.PlanGates(_request, _mode);
        if (planner.LateCleanup is { } cleanup)
            _problems.Add(Refusal.Create(ApiError.InputsInvalid,
                $"The cleanup '{cleanup.Name}' is approved with the first change, so it can use only the outputs of steps that run before that."));
        if (planner.HasTooManyQuorums)
            _problems.Add(Refusal.Create(ApiError.QuorumUnsatisfiable,
                "The approval rules of these steps are too complex to combine into one approval request. Use the per_step approval mode."));
        return (planner, gates);
    }

    private PreviewStage PlanPreviews(ImmutableArray<PlannedGate> gates)
    {
        var stage = new PreviewStage(_request, _steps);
        if (_request.InspectsChanges && _problems.Count == 0)
            stage.Run(gates);
        return stage;
    }

    /// <summary>Decides what each step's failure or timeout does, which depends on the changes around it.</summary>
    private void PlanFailures()
    {
        UnchangedRunRule.Apply(_request, _steps);
        TrailingReadRule.Apply(_request, _steps);
        QueueFailureRule.Apply(_request, _steps);
        WrappedCommandRule.Apply(_request, _steps);
        FollowRule.Apply(_request, _steps);
        ServiceHealthRule.Apply(_request, _steps);
        AttendedTimeoutRule.Apply(_steps);
        StepFlowRules.Apply(_request, _steps);
    }

    private void PlanPrivacy()
    {
        ReadSearchPlanner.AddInspections(_request, _steps);
        AgentDownloadRule.Apply(_request, _steps, _problems);
        CredentialProtectionPlanner.Apply(_request, _steps);
        PrivacyPlanner.MarkSteps(_request, _steps);
    }

    private IEnumerable<string> ListWarnings(SessionPlan plan) =>
    [
        .. StepFailureRules.DescribeReplacedActions(_steps, _profile),
        .. RollbackAdvisor.ListWarnings(plan, _request),
        .. UnsafeRollbackRule.ListNotices(plan),
        .. MissingSudoAdvisor.ListWarnings(plan),
        .. StepFlowRules.ListWarnings(plan),
    ];
}
