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
internal sealed class TrialSide(PolicyData data)
{
    private const int MostPlans = 10_000;
    private const int MostVerdicts = 100_000;

    // Gates that apply regardless of the policy's command rules.
    private static readonly string[] OwnGates = ["gate.critical", "gate.prod", "gate.high-blast", "gate.below-confidence"];

    private readonly FactsRead _read = new(data);
    private readonly Dictionary<string, JudgedPlan> _plans = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TrialVerdict?> _verdicts = new(StringComparer.Ordinal);

    /// <summary>The cost of all conditions evaluated so far.</summary>
    public long Cost { get; private set; }

    /// <summary>Returns whether any step in the plan is not proven read-only.</summary>
    public bool Changes(SessionPlan plan) => Of(plan).Changes;

    /// <summary>Returns the verdict that the run would get, or null if a requirement reads a fact that was not recorded for the run.</summary>
    public TrialVerdict? Judge(PastRun run, SessionPlan plan)
    {
        var key = _read.KeyOf(run);
        if (_verdicts.TryGetValue(key, out var known)) return known;
        if (_verdicts.Count >= MostVerdicts) _verdicts.Clear();
        return _verdicts[key] = Decide(run, plan);
    }

    private TrialVerdict? Decide(PastRun run, SessionPlan plan)
    {
        var judged = Of(plan);
        RequirementFindings? found = null;
        if (data.HasRequirements)
        {
            if (run.Facts is not { } text || JsonSerializer.Deserialize<RunFacts>(text, WireJson.Options) is not { } facts
                || (facts.Hosts.IsDefault && facts.HostCount > 0))
                return null;
            var (change, budget) = (ChangeRequest.Of(facts, run.RequestedBy, run.Owner, run.TicketId, run.At), new EvaluationBudget());
            found = RequirementJudge.OfThePast(data, plan, change, judged.Reads, budget);
            Cost += budget.Spent;
            if (found is { HasUndecided: true })
                return null;
        }

        var needs = plan.Steps.Where(IsJudged).Select(step => Needs(step, judged, found)).ToList();
        var (people, rules) = needs.Count == 0 ? (0, []) : needs.MaxBy(n => n.People);
        return new(people, rules, [.. found?.Rules ?? []]);
    }

    private static bool IsJudged(PlannedStep step) => step is { Omitted: null, Ask: null };

    private static (int People, ImmutableArray<string> Rules) Needs(PlannedStep step, JudgedPlan judged, RequirementFindings? found)
    {
        var command = judged.Commands[step.Number - 1];
        var decision = found?.With(command, step.Number) ?? command;
        ImmutableArray<string> rules = [.. decision.Rules.Select(r => r.Id)];
        if (decision.Verdict == Verdict.Deny)
            return (TrialVerdict.Denied, rules);
        var byRules = decision.TwoKey ? 2 : decision.Verdict == Verdict.RequireApproval ? 1 : 0;
        var byName = (found?.Quorums(step.Number) ?? []).Select(q => q.FewestPeople).DefaultIfEmpty().Max();
        return (Math.Max(Math.Max(byRules, byName), judged.OwnGates[step.Number - 1] ? 1 : 0), rules);
    }

    private JudgedPlan Of(SessionPlan plan)
    {
        if (_plans.TryGetValue(plan.Digest, out var known)) return known;
        if (_plans.Count >= MostPlans) _plans.Clear();
        ImmutableArray<bool> reads = [.. plan.Steps.Select(s => ReadingProof.Holds(s, plan.EnvironmentProfile, data))];
        return _plans[plan.Digest] = new(
            [.. plan.Steps.Select(s => PolicyEvaluator.Evaluate(PolicyQuestion.Of(s, plan.EnvironmentProfile), data))],
            reads,
            [.. plan.Steps.Select(s => HasOwnGate(plan, s, reads[s.Number - 1]))],
            plan.Steps.Any(s => IsJudged(s) && !reads[s.Number - 1]));
    }

    /// <summary>Returns whether the step needs approval for a reason other than a rule in the policy file.</summary>
    private bool HasOwnGate(SessionPlan plan, PlannedStep step, bool reads) =>
        !(reads && data.ReadsUnasked(plan.EnvironmentProfile))
        && plan.Gates.Any(g => !g.Automatic && g.StepNumbers.Contains(step.Number)
            && (g.Rules.Any(r => OwnGates.Contains(r.Id)) || g.Rules.All(r => r.Id.StartsWith("gate.", StringComparison.Ordinal))));

    /// <summary>The per-step results that are the same for every run of a plan.</summary>
    private sealed record JudgedPlan(
        ImmutableArray<PolicyDecision> Commands, ImmutableArray<bool> Reads, ImmutableArray<bool> OwnGates, bool Changes);
}

/// <summary>The verdict that a run would get: the approver count and rules of its strictest step, and the requirements that applied.</summary>
internal sealed record TrialVerdict(int People, ImmutableArray<string> Rules, ImmutableArray<string> Met)
{
    /// <summary>The approver count that represents a denial.</summary>
    public const int Denied = int.MaxValue;
}
