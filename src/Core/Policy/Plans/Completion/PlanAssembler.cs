using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Plans.Completion;

/// <summary>Turns finished steps and gates into a plan, with its digests and worker requirements.</summary>
internal static class PlanAssembler
{
    public static SessionPlan Assemble(
        CompileRequest request, ValidationMode mode, List<(PlannedStep Planned, RunbookStep Step)> steps, GatePlanner gatePlanner,
        ImmutableArray<PlannedGate> gates)
    {
        var profile = EnvironmentProfileCatalog.GetRules(request.Profile);
        var origin = new StepOrigin(request.Runbook.RunbookId, request.Version, request.RunbookDigest, request.Profile);
        var digested = steps.Select(entry => AddDigests(entry.Planned, origin)).ToImmutableArray();
        gates = [.. gates.Select(gate => PrivacyPlanner.HideValues(gatePlanner.AddDigest(gate, digested), steps))];
        var interner = new PlanInterner();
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
            Steps = [.. digested.Select(step => interner.InternStep(ApplyGatesToDecision(step, gates, gatePlanner.ListedReads)))],
            Gates = gates,
            PolicyRevision = request.PolicyRevision,
            PolicyPreset = request.Policy.Preset,
            Origin = request.Origin,
            PrivateTo = request.PrivateTo,
            Rounds = BuildHostRounds(steps),
            PointOfNoReturn = steps.Find(s => s.Planned is { Irreversible: true, Omitted: null }).Planned?.Number,
        };
        return plan with { Digest = PlanJson.ComputeDigest(plan) };
    }

    private static PlannedStep AddDigests(PlannedStep step, StepOrigin origin) =>
        step with { Digest = StepDigest.ComputeForStep(step, origin), RollbackDigest = StepDigest.ComputeForRollback(step, origin) };

    private static ImmutableArray<HostRound> BuildHostRounds(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var rounds = steps.Where(s => s.Step.Wave is not null).GroupBy(s => (s.Step.Wave!.Key, s.Step.Wave.Round)).Select(round =>
        {
            var hosts = round.SelectMany(s => s.Step.Wave!.TargetHosts).Distinct(StringComparer.Ordinal);
            return new HostRound(round.Key.Key, round.First().Planned.Number, round.Last().Planned.Number, [.. hosts]);
        }).ToList();
        return rounds.Count == 0 ? default : [.. rounds];
    }

    /// <summary>Combines the runbook's worker requirements with the capabilities that its steps and credentials require.</summary>
    private static WorkerRequirements BuildWorkerRequirements(
        CompileRequest request, TargetEnvironment environment, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var declared = request.Runbook.WorkerRequirements;
        var forCredentials = steps.SelectMany(s => s.Planned.Credentials)
            .Select(c => request.Credentials?.GetValueOrDefault(c.Id)?.Environments.GetValueOrDefault(environment)).OfType<string>();
        var planned = steps.ConvertAll(s => s.Planned);
        var forSteps = planned.SelectMany(step =>
            StepConnectorRegistry.GetForStep(step).GetRequiredCapabilities(step).Concat(TargetKinds.DescribeAccess(step).Capabilities));
        var capabilities = declared.Capabilities.Concat(forCredentials).Concat(forSteps)
            .Concat(CustomWorkerRule.CanRun(planned) ? [] : [StandardWorker.Capability])
            .Concat(WorkerPresetRules.GetRequiredCapabilities(request.Policy, request.Profile));
        return declared with { Capabilities = StandardWorker.ReplaceAliases(capabilities) };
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
