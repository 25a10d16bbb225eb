using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Evaluates past runs under one of the two policies in a trial. Results are cached per plan and per combination of the facts that the
/// requirements read, because thousands of runs can share both.
/// </summary>
internal sealed class TrialPolicyEvaluator(PolicyData data)
{
    private const int MaxCachedPlans = 10_000;
    private const int MaxCachedVerdicts = 100_000;

    // Gates that apply regardless of the policy's command rules.
    private static readonly string[] BuiltInGateRules = ["gate.critical", "gate.prod", "gate.high-blast", "gate.below-confidence"];

    private readonly TrialCacheKeyBuilder _keyBuilder = new(data);
    private readonly Dictionary<string, EvaluatedPlan> _plans = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TrialVerdict?> _verdicts = new(StringComparer.Ordinal);

    /// <summary>The cost of all conditions evaluated so far.</summary>
    public long Cost { get; private set; }

    /// <summary>Returns whether any step in the plan is not proven read-only.</summary>
    public bool HasMutatingSteps(SessionPlan plan) => GetEvaluatedPlan(plan).HasMutatingSteps;

    /// <summary>Returns the verdict that the run would get, or null if a requirement reads a fact that was not recorded for the run.</summary>
    public TrialVerdict? EvaluateSession(PastSession run, SessionPlan plan)
    {
        var key = _keyBuilder.BuildKey(run);
        if (_verdicts.TryGetValue(key, out var cached))
            return cached;
        if (_verdicts.Count >= MaxCachedVerdicts) _verdicts.Clear();
        return _verdicts[key] = ComputeVerdict(run, plan);
    }

    private TrialVerdict? ComputeVerdict(PastSession run, SessionPlan plan)
    {
        var evaluatedPlan = GetEvaluatedPlan(plan);
        RequirementFindings? findings = null;
        if (data.HasRequirements)
        {
            if (run.Facts is not { } text || JsonSerializer.Deserialize<RunFacts>(text, WireJson.Options) is not { } facts
                || (facts.Hosts.IsDefault && facts.HostCount > 0))
                return null;
            var (change, budget) = (ChangeRequest.FromRecordedFacts(facts, run.RequestedBy, run.Owner, run.TicketId, run.RequestedAt),
                new EvaluationBudget());
            findings = PlanRequirementChecker.EvaluatePastPlan(data, plan, change, evaluatedPlan.ReadOnlyByStep, budget);
            Cost += budget.Spent;
            if (findings is { HasUndecided: true })
                return null;
        }

        var steps = plan.Steps.Where(IsSubjectToPolicy).ToList();
        var isProd = plan.Environment == TargetEnvironment.Prod;
        var approvals = steps.ConvertAll(step => CountRequiredApprovers(step, evaluatedPlan, findings, isProd));
        var (people, rules) = approvals.Count == 0 ? (0, []) : approvals.MaxBy(n => n.People);
        // A rolling update is approved as a whole.
        var units = steps.Where((_, i) => approvals[i].People > 0).Select(s => (object?)plan.FindRoundForStep(s.Number)?.Group ?? s.Number);
        var asksRepeatedly = isProd && !data.GetApprovalSettings(plan.EnvironmentProfile).ShouldApproveOnce && units.Distinct().Skip(1).Any();
        return new(people, rules, [.. findings?.RuleIds ?? []], asksRepeatedly);
    }

    private static bool IsSubjectToPolicy(PlannedStep step) => step is { Omitted: null, Ask: null };

    private static (int People, ImmutableArray<string> Rules) CountRequiredApprovers(
        PlannedStep step, EvaluatedPlan evaluatedPlan, RequirementFindings? findings, bool isProd)
    {
        var command = evaluatedPlan.Decisions[step.Number - 1];
        var decision = findings?.ApplyToDecision(command, step.Number) ?? command;
        ImmutableArray<string> rules = [.. decision.Rules.Select(r => r.Id)];
        if (decision.Verdict == Verdict.Deny)
            return (TrialVerdict.Denied, rules);
        var byRules = decision.TwoKey ? 2 : decision.Verdict == Verdict.RequireApproval ? 1 : 0;
        var byQuorums = (findings?.GetRequiredQuorums(step.Number) ?? []).Select(q => q.MinApprovers).DefaultIfEmpty().Max();
        var people = Math.Max(byRules, byQuorums);
        return people == 0 && evaluatedPlan.BuiltInGateByStep[step.Number - 1] ? (1, isProd ? ["gate.prod"] : rules) : (people, rules);
    }

    private EvaluatedPlan GetEvaluatedPlan(SessionPlan plan)
    {
        if (_plans.TryGetValue(plan.Digest, out var cached))
            return cached;
        if (_plans.Count >= MaxCachedPlans) _plans.Clear();
        ImmutableArray<bool> reads = [.. plan.Steps.Select(s => ReadOnlyStepAnalyzer.IsProvenReadOnly(s, plan.EnvironmentProfile, data))];
        return _plans[plan.Digest] = new(
            [.. plan.Steps.Select(s => PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(s, plan.EnvironmentProfile), data))],
            reads,
            [.. plan.Steps.Select(s => HasBuiltInGate(plan, s, reads[s.Number - 1]))],
            plan.Steps.Any(s => IsSubjectToPolicy(s) && !reads[s.Number - 1]));
    }

    /// <summary>Returns whether the step needs approval for a reason other than a rule in the policy file.</summary>
    private bool HasBuiltInGate(SessionPlan plan, PlannedStep step, bool isReadOnly) =>
        !IsApprovedAsRead(step, plan.EnvironmentProfile, isReadOnly) && !RowPreviewRule.CanAutoApprove(step, plan.EnvironmentProfile, data)
        && ((plan.Environment == TargetEnvironment.Prod && ReviewedPreviewRule.FindRuleHit(step.Decision) is null)
            || plan.Gates.Any(g => !g.Automatic && g.StepNumbers.Contains(step.Number)
                && (g.Rules.Any(r => BuiltInGateRules.Contains(r.Id)) || g.Rules.All(r => r.Id.StartsWith("gate.", StringComparison.Ordinal)))));

    private bool IsApprovedAsRead(PlannedStep step, EnvironmentProfile profile, bool isReadOnly) =>
        data.TreatsHarmlessStepsAsReads(profile)
            ? step.Keep.IsDefaultOrEmpty && ReadOnlyStepAnalyzer.HasNoSideEffects(step, profile, data)
            : isReadOnly && data.ShouldAutoApproveReads(profile);

    /// <summary>The per-step results that are the same for every run of a plan.</summary>
    private sealed record EvaluatedPlan(
        ImmutableArray<PolicyDecision> Decisions, ImmutableArray<bool> ReadOnlyByStep, ImmutableArray<bool> BuiltInGateByStep, bool HasMutatingSteps);
}

/// <summary>The verdict that a run would get: the approver count and rules of its strictest step, and the requirements that applied.</summary>
/// <param name="AsksRepeatedly">Whether a prod run would ask for approval more than once in its default approval mode.</param>
internal sealed record TrialVerdict(int ApproverCount, ImmutableArray<string> Rules, ImmutableArray<string> MatchedRequirements, bool AsksRepeatedly)
{
    /// <summary>The approver count that represents a denial.</summary>
    public const int Denied = int.MaxValue;
}
