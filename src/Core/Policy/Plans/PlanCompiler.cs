using System.Security.Cryptography;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Expressions;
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
/// on users are in <see cref="PlanAudience"/>.
/// </summary>
public static class PlanCompiler
{
    /// <summary>Compiles the plan. Problems are ordered by priority, and the first one supplies the response's error code.</summary>
    public static CompiledPlan Compile(CompileRequest request)
    {
        var profile = EnvironmentProfiles.Of(request.Profile);
        request = request with { Runbook = request.Runbook.In(profile.Environment) };
        var problems = new List<Refusal>();
        if (!request.Runbook.Environments.Contains(profile.Environment))
            problems.Add(PlanProblems.EnvironmentNotAllowed(request.Runbook, profile));
        var mode = request.Mode ?? ValidationModes.Default(request.Runbook, profile.Environment);
        if (ValidationModes.Problem(mode, request.Runbook, profile.Environment) is { } refused)
            problems.Add(Refusal.Of(ApiError.ValidationModeNotAllowed, refused));
        var inputs = InputValues.Check(request.Runbook.Inputs, request.InputsJson, request.Files, request.Runbook.Arguments);
        if (!inputs.Valid)
            return new CompiledPlan(null, [.. problems, PlanProblems.InputsInvalid(inputs.Problems)]);

        var waves = new WavePlanner(request.Hosts, profile.Environment, inputs.Values);
        request = request with { Runbook = StepPreview.Expand(waves.Expand(request.Runbook)) };
        var planner = new StepPlanner(request, inputs);
        var steps = request.Runbook.Numbered().Select((s, i) => (Planned: planner.Plan(i + 1, s.Phase, s.Step), s.Step)).ToList();
        steps = [.. RepeatedSteps.Mark(steps.Select(s => (planner.Decide(s.Planned, s.Step), s.Step)))];
        foreach (var (number, problem) in HostData.Problems([.. steps.Select(s => s.Planned)]))
            planner.HostProblems.TryAdd(number, problem);
        foreach (var (key, problem) in waves.Problems)
            planner.HostProblems[steps.FindIndex(s => s.Step.Wave?.Key == key) + 1] = problem;
        if (PlanProblems.HostsInvalid(planner.HostProblems) is { } hosts)
            problems.Add(hosts);
        problems.AddRange(planner.ConditionProblems.Select(p => Refusal.Of(
            p.Value == EvaluationBudget.Problem ? ApiError.ConditionTooCostly : ApiError.ConditionInvalid,
            $"The condition of step {p.Key} cannot be evaluated: {p.Value}")));
        if (request.Requirements?.Refusal is { } tooCostly)
            problems.Add(tooCostly);
        problems.AddRange(PlanProblems.Of(request, [.. steps.Where(s => s.Planned.Omitted is null)], planner.ValueProblems, profile));
        if (planner.HasTooManyQuorums)
            problems.Add(Refusal.Of(ApiError.QuorumUnsatisfiable,
                "The approval requirements that apply to a step are too complex to combine into one approval rule."));
        var plan = Assemble(request, profile, mode, steps, problems);
        return new CompiledPlan(plan, [.. problems]) { Hosts = PlanFacts.Hosts(plan, request.Hosts) };
    }

    private static SessionPlan Assemble(
        CompileRequest request,
        ProfileRules profile,
        ValidationMode mode,
        List<(PlannedStep Planned, RunbookStep Step)> steps,
        List<Refusal> problems
    )
    {
        var origin = new StepOrigin(request.Runbook.RunbookId, request.Version, request.RunbookDigest, request.Profile);
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i].Planned;
            steps[i] = (step with { Digest = StepDigest.Of(step, origin), RollbackDigest = StepDigest.OfRollback(step, origin) }, steps[i].Step);
        }

        var gatePlanner = new GatePlanner(
            [.. steps.Where(s => s.Planned is { Omitted: null, Ask: null })], steps.Count,
            new AutoApproval(request.Profile, request.Policy), request.Mode is not null, request.Emergency);
        var gates = request.ApproveOnce ? gatePlanner.PlanOnce() : gatePlanner.Plan(mode);
        if (gatePlanner.TooManyQuorums)
            problems.Add(
                Refusal.Of(ApiError.QuorumUnsatisfiable,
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
            Requirements = Requirements(request, profile.Environment, steps),
            Steps = [.. steps.Select(s => WithGates(s.Planned, gates))],
            Gates = gates,
            PolicyRevision = request.PolicyRevision,
            Origin = request.Origin,
            Rounds = Rounds(steps),
            PointOfNoReturn = steps.Find(s => s.Planned is { Irreversible: true, Omitted: null }).Planned?.Number,
        };
        return plan with { Digest = PlanDigest(plan) };
    }

    private static ImmutableArray<HostRound> Rounds(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var rounds = steps.Where(s => s.Step.Wave is not null).GroupBy(s => (s.Step.Wave!.Key, s.Step.Wave.Round)).Select(round =>
        {
            var hosts = round.SelectMany(s => s.Step.Wave!.For).Distinct(StringComparer.Ordinal);
            return new HostRound(round.Key.Key, round.First().Planned.Number, round.Last().Planned.Number, [.. hosts]);
        }).ToList();
        return rounds.Count == 0 ? default : [.. rounds];
    }

    /// <summary>Combines the runbook's worker requirements with the capabilities that its connectors and credentials require.</summary>
    private static WorkerRequirements Requirements(
        CompileRequest request, TargetEnvironment environment, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var needs = request.Runbook.WorkerRequirements;
        var bound = steps.SelectMany(s => s.Planned.Credentials)
            .Select(c => request.Credentials?.GetValueOrDefault(c.Id)?.Environments.GetValueOrDefault(environment)).OfType<string>();
        var connectors = steps.SelectMany(s => StepConnectorTable.Of(s.Planned).Capabilities(s.Planned).Concat(PlannedFields.Needs(s.Step)));
        // Require a capability for each newer feature, because older workers would compute a different digest.
        string[] files = steps.Exists(s =>
            !s.Planned.Files.IsDefaultOrEmpty || s.Planned is { Hosts.IsDefaultOrEmpty: false, Outputs.IsDefaultOrEmpty: false }
        )
            ? [InputFile.Capability]
            : [];
        string[] arguments = steps.Exists(s => s.Planned.Template is { Arguments.IsDefault: false }) ? [StepTemplate.ArgumentsCapability] : [];
        string[] own = steps.Exists(s => s.Planned is { Template.Rollback: { } undo, StepId: { } id } && StepTemplates.OwnNeeds(id, undo).Any())
            ? [StepTemplate.OwnOutputsCapability]
            : [];
        string[] length = steps.Count > SessionPlan.LongFrom ? [SessionPlan.LongCapability] : [];
        return needs with
        {
            Capabilities =
            [
                .. needs.Capabilities.Concat(bound).Concat(connectors).Concat(files).Concat(arguments).Concat(own).Concat(length)
                    .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
            ],
        };
    }

    /// <summary>
    /// Merges the covering gates into the step's decision. A manual gate changes the verdict to <c>require_approval</c> and puts the gate's
    /// reason first.
    /// </summary>
    private static PlannedStep WithGates(PlannedStep step, ImmutableArray<PlannedGate> gates)
    {
        var covering = gates.Where(g => g.StepNumbers.Contains(step.Number)).ToList();
        var human = covering.FindLast(g => !g.Automatic);
        var policy = human?.Quorum ?? (covering.Count > 0 ? "automatic" : "none");
        var decision = step.Decision;
        if (human is not null && decision.Verdict == Verdict.Allow)
            decision = decision with
            {
                Verdict = Verdict.RequireApproval,
                Reason = human.Rules[0].Reason,
                Rules = [.. human.Rules, .. decision.Rules],
            };
        else if (human is null && covering.Count > 0 && decision.Verdict == Verdict.Allow)
            decision = decision with
            {
                Reason = covering[0].Rules[0].Reason,
                Rules = [.. covering[0].Rules, .. decision.Rules.Except(covering[0].Rules)],
            };
        return step with { Decision = decision, ApprovalPolicy = policy };
    }

    private static string PlanDigest(SessionPlan plan) =>
        Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(plan, WireJson.Options)));
}
