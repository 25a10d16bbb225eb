using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Determines where a session waits for approval.</summary>
/// <param name="steps">The steps that may run.</param>
/// <param name="count">The total number of steps in the plan.</param>
/// <param name="isAsked">Whether the approval mode was requested explicitly.</param>
/// <param name="emergency">The grant that opens gates without approval, or null for normal approval.</param>
internal sealed class GatePlanner(
    IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> steps, int count, AutoApproval automatic, bool isAsked,
    EmergencyGrant? emergency = null)
{
    /// <summary>
    /// The keys of the groups whose steps have previews. The previews run just before the group, and their results are approved together
    /// with it.
    /// </summary>
    private readonly HashSet<string> _previewed =
        [.. steps.Where(s => s.Planned.Preview is not null).Select(s => s.Step.Wave?.Key).OfType<string>()];

    /// <summary>Whether any gate has too many quorums to combine into one expression.</summary>
    public bool TooManyQuorums { get; private set; }

    public ImmutableArray<PlannedGate> Plan(ValidationMode mode) => mode switch
    {
        ValidationMode.PerStep =>
            [.. Units().Select(u => Unit(u, new RuleHit("gate.per-step", "Every step requires approval (approval mode: per_step)."), isAsked))],
        ValidationMode.PerPhase => PerPhase(),
        ValidationMode.CriticalOnly => [.. Units().Select(u => Unit(u, null))],
        _ => FinalOnly(),
    };

    /// <summary>
    /// Plans one gate for all steps known in advance, starting at the first step that needs manual approval. A step whose command depends
    /// on earlier output gets its own gate, because it cannot be approved in advance. If the first step is in a per-host group, the gate
    /// precedes the whole group so that no host waits for approval while it is out of its load balancer.
    /// </summary>
    public ImmutableArray<PlannedGate> PlanOnce()
    {
        var known = steps.Where(s => !IsLate(s) && !IsPreviewed(s)).ToList();
        var first = known.FindIndex(s => automatic.Obstacle(s.Planned, s.Step) is not null);
        while (first > 0 && known[first].Step.Wave is { } wave && known[first - 1].Step.Wave?.Key == wave.Key) first--;
        var alone = first < 0 ? steps : [.. known.Take(first), .. steps.Where(s => IsLate(s) || IsPreviewed(s))];
        var gates = Together(alone, s => IsPreviewed(s) && !IsLate(s)).Select(u => Unit(u, null));
        if (first >= 0)
        {
            var covered = known[first..];
            var why = new RuleHit("gate.once", "One approval covers every step that is known before the run starts.");
            gates = gates.Append(Over(covered, [.. covered.Select(s => s.Planned.Number)], covered[0].Planned.Number, why));
        }

        return [.. gates.OrderBy(g => g.BeforeStep)];
    }

    private ImmutableArray<PlannedGate> PerPhase()
    {
        var gates = ImmutableArray.CreateBuilder<PlannedGate>();
        foreach (var phase in steps.GroupBy(s => s.Planned.Phase))
        {
            // A step gets its own gate if it lacks a mandatory rollback or its command is not yet known, so that the approver can see the
            // earlier results.
            var own = phase.Where(s => (HasNoWayBack(s.Planned) && s.Step.Wave is null) || IsLate(s) || IsPreviewed(s)).ToList();
            var together = phase.Except(own).ToList();
            var name = phase.Key.WireName();
            if (together.Count > 0)
            {
                var why = new RuleHit("gate.per-phase", $"The {name} phase requires approval before it starts (approval mode: per_phase).");
                var known = phase.Where(s => !IsLate(s) && !IsPreviewed(s)).Select(s => s.Planned.Number);
                gates.Add(Over(together, [.. known], phase.First().Planned.Number, why));
            }

            gates.AddRange(Together(own, s => IsPreviewed(s) && !IsLate(s)).Select(u => Unit(u, null)));
        }

        return gates.ToImmutable();
    }

    private ImmutableArray<PlannedGate> FinalOnly()
    {
        if (steps.Count == 0)
            return [];
        var why = new RuleHit("gate.final-only", "The run requires one approval, after the last step (approval mode: final_only).");
        var final = Over(steps, [steps[^1].Planned.Number], count + 1, why, isAsked);
        return [.. Units().Where(u => u.Exists(s => IsDecidedBefore(s.Planned))).Select(u => Unit(u, null)), final];
    }

    /// <summary>
    /// Splits the steps into units that are approved together: a single step or a whole per-host group. Approval is not repeated for each
    /// host unless a command is known only at run time.
    /// </summary>
    private IEnumerable<List<(PlannedStep Planned, RunbookStep Step)>> Units() => Together(steps, s => !IsLate(s));

    /// <summary>Merges consecutive steps of the same group that satisfy the predicate. Every other step forms its own unit.</summary>
    private static IEnumerable<List<(PlannedStep Planned, RunbookStep Step)>> Together(
        IEnumerable<(PlannedStep Planned, RunbookStep Step)> some, Func<(PlannedStep Planned, RunbookStep Step), bool> joins)
    {
        var unit = new List<(PlannedStep Planned, RunbookStep Step)>();
        foreach (var step in some)
        {
            var isNext = unit.Count > 0 && joins(step) && joins(unit[^1])
                && step.Step.Wave is { } wave && unit[^1].Step.Wave?.Key == wave.Key;
            if (!isNext && unit.Count > 0)
            {
                yield return unit;
                unit = [];
            }

            unit.Add(step);
        }

        if (unit.Count > 0)
            yield return unit;
    }

    private PlannedGate Unit(List<(PlannedStep Planned, RunbookStep Step)> unit, RuleHit? why, bool asksPeople = false)
    {
        if (unit is [var only])
            return Own(only, why, asksPeople);
        var together = new RuleHit("gate.per-group", $"{unit[0].Step.Wave!.Name}: requires one approval, before the first host.");
        return Over(unit, [.. unit.Select(s => s.Planned.Number)], unit[0].Planned.Number, together, asksPeople);
    }

    private static bool IsDecidedBefore(PlannedStep step) => step.Decision.TwoKey || step.Critical || Requirement.Asks(step.Decision)
        || (step.Decision.Verdict == Verdict.RequireApproval && PolicyStrictness.IsAsAnother(step));

    private PlannedGate Own((PlannedStep Planned, RunbookStep Step) step, RuleHit? why, bool asksPeople = false) =>
        Over([step], [step.Planned.Number], step.Planned.Number, why, asksPeople);

    // Explicitly requesting a manual approval mode disables auto-approval, regardless of the runbook's confidence.
    private PlannedGate Over(
        IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> covered, ImmutableArray<int> numbers, int before, RuleHit? why,
        bool asksPeople = false)
    {
        var obstacles = covered.Select(s => automatic.Obstacle(s.Planned, s.Step)).OfType<RuleHit>().Distinct().ToList();
        // For a gate over many steps, list each rule only once. Each step still reports its own reasons.
        if (covered.Count > 10 || covered is [{ Step.Wave: not null }, _, ..])
            obstacles = [.. obstacles.DistinctBy(o => o.Id)];
        var opens = obstacles.Count == 0 && !asksPeople;
        // A step that the emergency rule does not cover still needs approval, and so does any gate that includes it.
        var granted = emergency is not null
            && covered.All(s => emergency.Covers(s.Planned.Number) || (!asksPeople && automatic.Obstacle(s.Planned, s.Step) is null))
                ? emergency.Rule
                : null;
        return new PlannedGate
        {
            StepNumbers = numbers,
            BeforeStep = before,
            Quorum = Combined(covered),
            Automatic = opens || granted is not null,
            Rules = opens ? [automatic.Reason(covered)]
                : granted is not null ? [granted, .. obstacles]
                : why is null ? [.. obstacles]
                : [why, .. obstacles],
            Digest = StepDigest.OfGate([.. covered.Select(s => s.Planned)]),
        };
    }

    /// <summary>
    /// Returns one quorum that satisfies every covered step, omitting quorums that others imply. Everyone who decides is an approver, so
    /// any quorum of two people implies two approvers.
    /// </summary>
    private string Combined(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> covered)
    {
        var wanted = covered.Select(s => QuorumExpression.Parse(s.Planned.Quorum)).Distinct().ToList();
        var special = wanted.Where(q => !q.Equals(QuorumExpression.OneApprover) && !q.Equals(QuorumExpression.TwoKeys)).ToList();
        var twoKeys = wanted.Contains(QuorumExpression.TwoKeys);
        if (special.Count == 0)
            return (twoKeys ? QuorumExpression.TwoKeys : QuorumExpression.OneApprover).Text;
        var all = QuorumExpression.Together(special, out var isTooLarge) ?? special[0];
        TooManyQuorums |= isTooLarge;
        return (twoKeys ? all.WithTwoKeys() : all).Text;
    }

    /// <summary>
    /// Returns whether the step's command is known only after other steps have run. Within a group, waiting only for a preview does not
    /// count.
    /// </summary>
    private static bool IsLate((PlannedStep Planned, RunbookStep Step) step) =>
        step.Planned.Template is { IsLate: true } && !(step.Step.Wave is not null && StepTemplates.AwaitsPreviewAlone(step.Planned));

    private bool IsPreviewed((PlannedStep Planned, RunbookStep Step) step) => step.Step.Wave is { } wave && _previewed.Contains(wave.Key);

    private static bool HasNoWayBack(PlannedStep step) => step.Decision.Rules.Any(r => r.Id == PolicyEvaluator.NoWayBackRule);
}
