using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Privacy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Compiles a runbook into a session plan: numbers the steps across phases, substitutes inputs, evaluates policy for each step, and
/// computes gates and digests. Compilation is pure, so sessions that start from the same request can share the result. Checks that depend
/// on users are in <see cref="PlanApproverResolver"/>.
/// </summary>
public static class PlanCompiler
{
    /// <summary>Compiles the plan. Problems are ordered by priority, and the first one supplies the response's error code.</summary>
    public static CompiledPlan Compile(CompileRequest request)
    {
        var profile = EnvironmentProfileCatalog.GetRules(request.Profile);
        var original = request;
        request = request with { Runbook = request.Runbook.ForEnvironment(profile.Environment) };
        var problems = new List<Refusal>();
        if (!request.Runbook.Environments.Contains(profile.Environment))
            problems.Add(PlanValidator.CreateEnvironmentRefusal(request.Runbook, profile));
        var mode = request.Mode ?? ValidationModeRules.GetDefaultMode(request.Runbook, profile.Environment);
        if (ValidationModeRules.ValidateMode(mode, request.Runbook, profile.Environment) is { } modeProblem)
            problems.Add(Refusal.Create(ApiError.ValidationModeNotAllowed, modeProblem));
        var inputs = InputValueValidator.ValidateInputs(request.Runbook.Inputs, request.InputsJson, request.FileSizes, request.Runbook.Arguments);
        if (!inputs.IsValid)
            return new CompiledPlan(null, [.. problems, PlanValidator.CreateInvalidInputsRefusal(inputs)]);

        request = request with { Runbook = new SqlStepDefaults(request, inputs.Values).Apply() };
        request = request with { Runbook = RowChangeDefaults.Apply(request, inputs.Values) };
        var wavePlanner = new WavePlanner(request.Hosts, profile.Environment, inputs.Values) { SkippedHosts = request.SkippedHosts };
        request = request with { Runbook = StepPreview.InsertPreviewSteps(wavePlanner.ExpandRollingUpdates(request.Runbook)) };
        if (request.UsesRunApproval)
            request = request with { Runbook = new PreviewHoister(inputs.Values).HoistPreviews(request.Runbook) };
        var interner = new PlanInterner();
        var (planner, steps) = PlanSteps(request, inputs, profile, interner);
        foreach (var (number, problem) in PerHostOutputResolver.ValidateHostCoverage([.. steps.Select(s => s.Planned)]))
            planner.HostProblems.TryAdd(number, problem);
        foreach (var (key, problem) in wavePlanner.Problems)
            planner.HostProblems.Set(steps.FindIndex(s => s.Step.Wave?.Key == key) + 1, problem.Message, problem.Cause);
        if (planner.HostProblems.ToRefusal() is { } hostsRefusal)
            problems.Add(hostsRefusal);
        if (planner.TargetRefusal is { } targetRefusal)
            problems.Add(targetRefusal);
        problems.AddRange(planner.ConditionProblems);
        if (request.Requirements?.Refusal is { } budgetRefusal)
            problems.Add(budgetRefusal);
        problems.AddRange(PlanValidator.ValidateSteps(request, [.. steps.Where(s => s.Planned.Omitted is null)], planner.ValueProblems, profile));
        if (planner.HasTooManyQuorums)
            problems.Add(Refusal.Create(ApiError.QuorumUnsatisfiable,
                "A step's approval requirements are too complex to combine into one approval rule. "
                    + "Name fewer approver groups in the step, or in the policy requirements that match it."));
        var plan = AssemblePlan(request, profile, mode, steps, problems, interner);
        return new CompiledPlan(plan, [.. problems])
        {
            InputsDigest = GrantBinding.ComputeInputsDigest(inputs),
            Definition = GrantBinding.CreateDefinition(original, inputs),
            Hosts = SessionFactsBuilder.GroupHostsByLabels(plan, request.Hosts),
            Warnings = [.. StepFailureRules.DescribeReplacedActions(steps, profile), .. ListWarnings(plan, request)],
        };
    }

    private static IEnumerable<string> ListWarnings(SessionPlan plan, CompileRequest request) =>
        [.. HostRollbackAdvisor.ListWarnings(plan, request), .. UnsafeRollbackRule.ListNotices(plan), .. MissingSudoAdvisor.ListWarnings(plan)];

    private static (StepPlanner Planner, List<(PlannedStep Planned, RunbookStep Step)> Steps) PlanSteps(
        CompileRequest request, InputValidationResult inputs, ProfileRules profile, PlanInterner interner)
    {
        var planner = new StepPlanner(request, inputs);
        var steps = request.Runbook.EnumerateAllSteps()
            .Select((s, i) => (Planned: interner.InternStep(planner.PlanStep(i + 1, s.Phase, s.Step)), s.Step)).ToList();
        if (UnsafeRollbackRule.MarkSteps(request, steps, profile) is { } withoutUnsafeRollbacks)
            return PlanSteps(withoutUnsafeRollbacks, inputs, profile, interner);
        if (AutomaticRollbackInferrer.AddRollbacks(request, steps, profile) is { } completed)
            return PlanSteps(request with { Runbook = completed, InfersRollbacks = false }, inputs, profile, interner);
        if (ReloadRollbackInferrer.AddRollbacks(request.Runbook, steps) is { } withReloads)
            return PlanSteps(request with { Runbook = withReloads }, inputs, profile, interner);
        GuardUnitPlanner.JoinGuards(request, steps);
        HostChangePlanner.CompletePreviews(steps);
        StepInspectionBuilder.AddInspections(request, steps);
        SudoPasswordPlanner.AddPasswords(request, steps);
        steps = [.. RepeatedStepMerger.MarkRepeatedSteps(
            steps.Select(s => (interner.InternStep(planner.ApplyPolicyDecision(s.Planned, s.Step)), s.Step)))];
        if (IrreversibleCommandRule.MarkSteps(request, steps, profile) is { } marked)
            return PlanSteps(request with { Runbook = marked }, inputs, profile, interner);
        UnchangedRunRule.Apply(request, steps);
        TrailingReadRule.Apply(request, steps);
        QueueFailureRule.Apply(request, steps);
        FollowRule.Apply(request, steps);
        ServiceHealthRule.Apply(request, steps);
        AttendedTimeoutRule.Apply(steps);
        ReadSearchPlanner.AddInspections(request, steps);
        PrivacyPlanner.MarkSteps(request, steps);
        return (planner, steps);
    }

    private static SessionPlan AssemblePlan(
        CompileRequest request,
        ProfileRules profile,
        ValidationMode mode,
        List<(PlannedStep Planned, RunbookStep Step)> steps,
        List<Refusal> problems,
        PlanInterner interner
    )
    {
        var origin = new StepOrigin(request.Runbook.RunbookId, request.Version, request.RunbookDigest, request.Profile);
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i].Planned;
            steps[i] = (step with { Digest = StepDigest.ComputeForStep(step, origin), RollbackDigest = StepDigest.ComputeForRollback(step, origin) },
                steps[i].Step);
        }

        var gatePlanner = new GatePlanner(
            [.. steps.Where(s => s.Planned is { Omitted: null, Ask: null })], steps.Count,
            new AutoApprovalEvaluator(request.Profile, request.Policy), request.Mode is not null, request.Emergency);
        var gates = gatePlanner.PlanGates(request, mode).Select(gate => PrivacyPlanner.HideValues(gate, steps)).ToImmutableArray();
        if (gatePlanner.HasTooManyQuorums)
            problems.Add(
                Refusal.Create(ApiError.QuorumUnsatisfiable,
                    "The approval rules of these steps are too complex to combine into one approval request. Use the per_step approval mode.")
            );
        var plan = new SessionPlan
        {
            Digest = "",
            RunbookId = request.Runbook.RunbookId,
            RunbookVersion = request.Version,
            RunbookDigest = request.RunbookDigest,
            Title = request.Runbook.Title,
            EnvironmentProfile = request.Profile,
            Environment = profile.Environment,
            ValidationMode = mode,
            SandboxProfile = profile.Name,
            Requirements = BuildWorkerRequirements(request, profile.Environment, steps),
            Steps = [.. steps.Select(s => interner.InternStep(ApplyGatesToDecision(s.Planned, gates, gatePlanner.ListedReads)))],
            Gates = gates,
            PolicyRevision = request.PolicyRevision,
            PolicyPreset = request.Policy.Preset,
            Origin = request.Origin,
            Rounds = BuildHostRounds(steps),
            PointOfNoReturn = steps.Find(s => s.Planned is { Irreversible: true, Omitted: null }).Planned?.Number,
        };
        return plan with { Digest = PlanJson.ComputeDigest(plan) };
    }

    private static ImmutableArray<HostRound> BuildHostRounds(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var rounds = steps.Where(s => s.Step.Wave is not null).GroupBy(s => (s.Step.Wave!.Key, s.Step.Wave.Round)).Select(round =>
        {
            var hosts = round.SelectMany(s => s.Step.Wave!.TargetHosts).Distinct(StringComparer.Ordinal);
            return new HostRound(round.Key.Key, round.First().Planned.Number, round.Last().Planned.Number, [.. hosts]);
        }).ToList();
        return rounds.Count == 0 ? default : [.. rounds];
    }

    /// <summary>Combines the runbook's worker requirements with the capabilities that its connectors and credentials require.</summary>
    private static WorkerRequirements BuildWorkerRequirements(
        CompileRequest request, TargetEnvironment environment, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var declared = request.Runbook.WorkerRequirements;
        var forCredentials = steps.SelectMany(s => s.Planned.Credentials)
            .Select(c => request.Credentials?.GetValueOrDefault(c.Id)?.Environments.GetValueOrDefault(environment)).OfType<string>();
        var forConnectors = steps.SelectMany(s =>
            StepConnectorRegistry.GetForStep(s.Planned).GetRequiredCapabilities(s.Planned).Concat(PlannedStepFields.GetRequiredCapabilities(s.Step)));
        // Require a capability for each newer feature, because older workers would compute a different digest.
        string[] forFiles = steps.Exists(s =>
            !s.Planned.Files.IsDefaultOrEmpty || s.Planned is { Hosts.IsDefaultOrEmpty: false, Outputs.IsDefaultOrEmpty: false }
        )
            ? [InputFile.Capability]
            : [];
        string[] forArguments = steps.Exists(s => s.Planned.Template is { Arguments.IsDefault: false }) ? [StepTemplate.ArgumentsCapability] : [];
        string[] forOwnOutputs = steps.Exists(s => s.Planned is { Template.Rollback: { } rollback, StepId: { } id }
            && StepOutputSubstitution.GetOwnOutputReferences(id, rollback).Any())
            ? [StepTemplate.OwnOutputsCapability]
            : [];
        var forReads = ExtendedReadDetector.ListCapabilities(steps.Select(s => s.Planned), request.Profile, request.Policy);
        string[] forFolders = steps.Exists(s => StepFolder.RequiresCapability(s.Step)) ? [StepFolder.Capability] : [];
        var forWorkerAccounts = steps.Where(s => s.Planned.Cluster is { Credential: null })
            .Select(s => KubernetesCluster.GetWorkerAccountCapability(s.Planned.Cluster!.Name));
        string[] forLongPlan = steps.Count > SessionPlan.LongPlanThreshold ? [SessionPlan.LongPlanCapability] : [];
        return declared with
        {
            Capabilities =
            [
                .. declared.Capabilities.Concat(forCredentials).Concat(forConnectors).Concat(forFiles).Concat(forArguments).Concat(forOwnOutputs)
                    .Concat(forLongPlan).Concat(forWorkerAccounts).Concat(forFolders).Concat(forReads)
                    .Concat(steps.Exists(s => PrivacyPlanner.NeedsCapability(s.Planned)) ? [PlannedPrivacy.Capability] : [])
                    .Concat(WorkerPresetRules.GetRequiredCapabilities(request.Policy, request.Profile))
                    .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
            ],
        };
    }

    /// <summary>
    /// Merges the covering gates into the step's decision. A manual gate changes the verdict to <c>require_approval</c> and puts the gate's
    /// reason first.
    /// </summary>
    private static PlannedStep ApplyGatesToDecision(
        PlannedStep step, ImmutableArray<PlannedGate> gates, IReadOnlyDictionary<int, RuleHit> listedReads)
    {
        if (listedReads.TryGetValue(step.Number, out var readRule))
            gates = [gates.First(g => g.StepNumbers.Contains(step.Number)) with { Automatic = true, Rules = [readRule] }];
        var covering = gates.Where(g => g.StepNumbers.Contains(step.Number)).ToList();
        var manualGate = covering.FindLast(g => !g.Automatic);
        var policy = manualGate?.Quorum ?? (covering.Count > 0 ? "automatic" : "none");
        var decision = step.Decision;
        if (manualGate is not null && decision.Verdict == Verdict.Allow)
            decision = decision with
            {
                Verdict = Verdict.RequireApproval,
                Reason = manualGate.Rules[0].Reason,
                Rules = [.. manualGate.Rules, .. decision.Rules],
            };
        else if (manualGate is null && covering.Count > 0 && decision.Verdict == Verdict.Allow)
            decision = decision with
            {
                Reason = covering[0].Rules[0].Reason,
                Rules = [.. covering[0].Rules, .. decision.Rules.Except(covering[0].Rules)],
            };
        return step with { Decision = decision, ApprovalPolicy = policy };
    }
}
