using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Gates;

/// <summary>Determines where a session waits for approval.</summary>
/// <param name="steps">The steps that may run.</param>
/// <param name="allSteps">Also the omitted and manual steps.</param>
/// <param name="isModeExplicit">Whether the approval mode was requested explicitly.</param>
/// <param name="emergency">The grant that opens gates without approval, or null for normal approval.</param>
internal sealed partial class GatePlanner(
    List<(PlannedStep Planned, RunbookStep Step)> steps, IReadOnlyList<PlannedStep> allSteps, AutoApprovalEvaluator autoApproval, bool isModeExplicit,
    EmergencyGrant? emergency = null)
{
    private const int MaxWarnings = 10;

    /// <summary>
    /// The keys of the groups whose steps have previews. The previews run just before the group, and their results are approved together
    /// with it.
    /// </summary>
    private readonly HashSet<string> _previewedGroups =
        [.. steps.Where(s => s.Planned.Preview is not null).Select(s => s.Step.Wave?.Key).OfType<string>()];

    private readonly Dictionary<PlannedGate, List<int>> _coveredSteps = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether any gate has too many quorums to combine into one expression.</summary>
    public bool HasTooManyQuorums { get; private set; }

    // An emergency rule covers single steps, which must not wait for the approval of the others.
    public ImmutableArray<PlannedGate> PlanGates(CompileRequest request, ValidationMode mode)
    {
        // An external engine decides on each final command just before its step.
        _joinsKnownValues = !request.HasExternalPolicy;
        SetCleanupsAside();
        if (request.UsesRunApproval && emergency is null)
            return PlanRunApproval();
        return request.ApproveOnce ? PlanSingleApproval() : PlanGatesForMode(mode);
    }

    private ImmutableArray<PlannedGate> PlanGatesForMode(ValidationMode mode) => mode switch
    {
        ValidationMode.PerStep =>
            [.. GetApprovalUnits().Select(
                u => CreateUnitGate(u, new RuleHit("gate.per-step", "Every step requires approval (approval mode: per_step)."), isModeExplicit))],
        ValidationMode.PerPhase => PlanPerPhaseGates(),
        ValidationMode.CriticalOnly => [.. GetApprovalUnits().Select(u => CreateUnitGate(u, null))],
        _ => PlanFinalOnlyGates(),
    };

    /// <summary>
    /// Plans one gate for all steps known in advance, starting at the first step that needs manual approval. A step whose command depends
    /// on earlier output gets its own gate, because it cannot be approved in advance. If the first step is in a per-host group, the gate
    /// precedes the whole group so that no host waits for approval while it is out of its load balancer.
    /// </summary>
    private ImmutableArray<PlannedGate> PlanSingleApproval()
    {
        var knownSteps = steps.Where(s => !IsLateBound(s) && !IsInPreviewedGroup(s)).ToList();
        var first = knownSteps.FindIndex(s => autoApproval.FindBlockingRule(s.Planned, s.Step) is not null);
        while (first > 0 && knownSteps[first].Step.Wave is { } wave && knownSteps[first - 1].Step.Wave?.Key == wave.Key) first--;
        var separateSteps = first < 0 ? steps : [.. knownSteps.Take(first), .. steps.Where(s => IsLateBound(s) || IsInPreviewedGroup(s))];
        var gates = GroupAdjacentSteps(separateSteps, s => IsInPreviewedGroup(s) && !IsLateBound(s)).Select(u => CreateUnitGate(u, null));
        if (first >= 0)
        {
            var covered = knownSteps[first..];
            var modeRule = new RuleHit("gate.once", "One approval covers all steps whose commands are known before the run starts.");
            gates = gates.Append(CreateGate(covered, [.. covered.Select(s => s.Planned.Number)], covered[0].Planned.Number, modeRule));
        }

        return [.. gates.OrderBy(g => g.BeforeStep)];
    }

    private ImmutableArray<PlannedGate> PlanPerPhaseGates()
    {
        var gates = ImmutableArray.CreateBuilder<PlannedGate>();
        foreach (var phase in steps.GroupBy(s => s.Planned.Phase))
        {
            // A step gets its own gate if it lacks a mandatory rollback or its command is not yet known, so that the approver can see the
            // earlier results.
            var separateSteps = phase.Where(
                s => (LacksMandatoryRollback(s.Planned) && s.Step.Wave is null) || IsLateBound(s) || IsInPreviewedGroup(s)).ToList();
            var sharedSteps = phase.Except(separateSteps).ToList();
            var name = phase.Key.ToWireName();
            if (sharedSteps.Count > 0)
            {
                var modeRule = new RuleHit("gate.per-phase", $"The {name} phase requires approval before it starts (approval mode: per_phase).");
                var knownNumbers = phase.Where(s => !IsLateBound(s) && !IsInPreviewedGroup(s)).Select(s => s.Planned.Number);
                gates.Add(CreateGate(sharedSteps, [.. knownNumbers], phase.First().Planned.Number, modeRule));
            }

            gates.AddRange(GroupAdjacentSteps(separateSteps, s => IsInPreviewedGroup(s) && !IsLateBound(s)).Select(u => CreateUnitGate(u, null)));
        }

        return gates.ToImmutable();
    }

    private ImmutableArray<PlannedGate> PlanFinalOnlyGates()
    {
        if (steps.Count == 0)
            return [];
        var modeRule = new RuleHit("gate.final-only", "The run requires approval only after the last step (approval mode: final_only).");
        var finalGate = CreateGate(steps, [steps[^1].Planned.Number], allSteps.Count + 1, modeRule, isModeExplicit);
        var risky = GetApprovalUnits().Where(u => u.Concat(ListCleanups(u, u[0].Planned.Number)).Any(s => RequiresPriorApproval(s.Planned)));
        return [.. risky.Select(u => CreateUnitGate(u, null)), finalGate];
    }

    /// <summary>
    /// Splits the steps into units that are approved together: a single step or a whole per-host group. Approval is not repeated for each
    /// host unless a command is known only at run time.
    /// </summary>
    private IEnumerable<List<(PlannedStep Planned, RunbookStep Step)>> GetApprovalUnits() => GroupAdjacentSteps(steps, s => !IsLateBound(s));

    /// <summary>Merges the steps of a loop, and consecutive steps of a group that satisfy the predicate. Any other step is its own unit.</summary>
    private static IEnumerable<List<(PlannedStep Planned, RunbookStep Step)>> GroupAdjacentSteps(
        IEnumerable<(PlannedStep Planned, RunbookStep Step)> candidates, Func<(PlannedStep Planned, RunbookStep Step), bool> canJoin)
    {
        var unit = new List<(PlannedStep Planned, RunbookStep Step)>();
        foreach (var step in candidates)
        {
            var continuesUnit = unit.Count > 0 && canJoin(step) && canJoin(unit[^1])
                && step.Step.Wave is { } wave && unit[^1].Step.Wave?.Key == wave.Key;
            continuesUnit |= step.Step.LoopKey is { } loop && unit is [.., var previous] && previous.Step.LoopKey == loop;
            if (!continuesUnit && unit.Count > 0)
            {
                yield return unit;
                unit = [];
            }

            unit.Add(step);
        }

        if (unit.Count > 0)
            yield return unit;
    }

    private PlannedGate CreateUnitGate(List<(PlannedStep Planned, RunbookStep Step)> unit, RuleHit? modeRule, bool forceManual = false)
    {
        if (unit is [var only])
            return CreateStepGate(only, modeRule, forceManual);
        var groupRule = new RuleHit("gate.per-group", unit[0].Step.Wave is { } wave
            ? $"{wave.Name}: one approval is required before the rolling update starts."
            : "One approval covers the steps of the loop, for all of its items.");
        return CreateGate(unit, [.. unit.Select(s => s.Planned.Number)], unit[0].Planned.Number, groupRule, forceManual);
    }

    private static bool RequiresPriorApproval(PlannedStep step) =>
        step.Decision.TwoKey || step.Critical || PolicyRequirement.IsApprovalRequired(step.Decision)
        || DecisionStrictnessComparer.IsUnknownOrSensitive(step.Decision) || RootLoginRule.IsReasonOf(step.Decision)
        || (step.Decision.Verdict == Verdict.RequireApproval && DecisionStrictnessComparer.RunsAsAnotherUser(step));

    private PlannedGate CreateStepGate((PlannedStep Planned, RunbookStep Step) step, RuleHit? modeRule, bool forceManual = false) =>
        CreateGate([step], [step.Planned.Number], step.Planned.Number, modeRule, forceManual);

    // Explicitly requesting a manual approval mode disables auto-approval, regardless of the runbook's confidence.
    private PlannedGate CreateGate(
        List<(PlannedStep Planned, RunbookStep Step)> covered, ImmutableArray<int> stepNumbers, int beforeStep, RuleHit? modeRule,
        bool forceManual = false)
    {
        if (ListCleanups(covered, beforeStep) is [_, ..] cleanups)
        {
            covered = [.. covered.Concat(cleanups).OrderBy(s => s.Planned.Number)];
            stepNumbers = [.. stepNumbers.Union(cleanups.Select(s => s.Planned.Number)).Order()];
        }

        var blockingRules = covered.Select(s => autoApproval.FindBlockingRule(s.Planned, s.Step)).OfType<RuleHit>().Distinct().ToList();
        // For a gate over many steps, list each rule only once. Each step still reports its own reasons.
        if (covered.Count > 10 || covered is [{ Step.Wave: not null }, _, ..])
            blockingRules = [.. blockingRules.DistinctBy(o => o.Id)];
        // Approvers must see these first, even if another rule decided.
        var warnings = covered.SelectMany(s => s.Planned.Decision.Rules)
            .Where(rule => DecisionStrictnessComparer.IsUnknownOrSensitive(rule) || rule.Id == UnsafeRollbackRule.RuleId);
        if (blockingRules.Count > 0)
            blockingRules = [.. warnings.Distinct().Take(MaxWarnings).Union(blockingRules)];
        var isAutoApproved = blockingRules.Count == 0 && !forceManual;
        // A step that the emergency rule does not cover still needs approval, and so does any gate that includes it.
        var emergencyRule = emergency is not null
            && covered.All(s => emergency.CoversStep(s.Planned.Number) || (!forceManual && autoApproval.FindBlockingRule(s.Planned, s.Step) is null))
                ? emergency.Rule
                : null;
        var gate = new PlannedGate
        {
            StepNumbers = stepNumbers,
            BeforeStep = beforeStep,
            Quorum = CombineQuorums(covered),
            Automatic = isAutoApproved || emergencyRule is not null,
            Rules = isAutoApproved ? [autoApproval.ExplainAutoApproval(covered)]
                : emergencyRule is not null ? [emergencyRule, .. blockingRules]
                : modeRule is null ? [.. blockingRules]
                : [modeRule, .. blockingRules],
            Digest = "",
        };
        _coveredSteps[gate] = [.. covered.Select(s => s.Planned.Number)];
        return gate;
    }

    /// <summary>Completes a gate once its steps have their own digests.</summary>
    public PlannedGate AddDigest(PlannedGate gate, ImmutableArray<PlannedStep> plan) =>
        gate with { Digest = StepDigest.ComputeForGate([.. _coveredSteps[gate].Select(number => plan[number - 1])]) };

    /// <summary>
    /// Returns one quorum that satisfies every covered step, omitting quorums that others imply. Everyone who decides is an approver, so
    /// any quorum of two people implies two approvers.
    /// </summary>
    private string CombineQuorums(IReadOnlyList<(PlannedStep Planned, RunbookStep Step)> covered)
    {
        var quorums = covered.Select(s => QuorumExpression.Parse(s.Planned.Quorum)).Distinct().ToList();
        var customQuorums = quorums.Where(q => !q.Equals(QuorumExpression.OneApprover) && !q.Equals(QuorumExpression.TwoKeys)).ToList();
        var needsTwoKeys = quorums.Contains(QuorumExpression.TwoKeys);
        if (customQuorums.Count == 0)
            return (needsTwoKeys ? QuorumExpression.TwoKeys : QuorumExpression.OneApprover).Text;
        var combined = QuorumExpression.CombineQuorums(customQuorums, out var isTooLarge) ?? customQuorums[0];
        HasTooManyQuorums |= isTooLarge;
        return (needsTwoKeys ? combined.WithTwoKeys() : combined).Text;
    }

    /// <summary>
    /// Returns whether the step's command is known only after other steps have run. Within a group, waiting only for a preview does not
    /// count.
    /// </summary>
    private static bool IsLateBound((PlannedStep Planned, RunbookStep Step) step) =>
        step.Planned.Terminal is { Sources.IsEmpty: false }
        || (step.Planned.Template is { DependsOnEarlierSteps: true } and not { When: null, Needs: [StepOutputSubstitution.Timestamp] }
            && !(step.Step.Wave is not null && StepOutputSubstitution.DependsOnlyOnPreview(step.Planned)));

    private bool IsInPreviewedGroup((PlannedStep Planned, RunbookStep Step) step) =>
        step.Step.Wave is { } wave && _previewedGroups.Contains(wave.Key);

    private static bool LacksMandatoryRollback(PlannedStep step) =>
        step.Decision.Rules.Any(r => r.Id is PolicyEvaluator.IrreversibleRule or PolicyEvaluator.IrreversibleApprovalRule);
}
