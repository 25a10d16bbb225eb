using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Gates;

/// <summary>Plans the gates for the setting <c>approvals: once_per_run</c>.</summary>
internal sealed partial class GatePlanner
{
    private readonly Dictionary<int, RuleHit> _listedReads = [];
    private readonly Dictionary<string, int> _numbersById = allSteps.Where(step => step.StepId is not null)
        .ToDictionary(step => step.StepId!, step => step.Number, StringComparer.Ordinal);

    private bool _joinsKnownValues;

    /// <summary>
    /// The reads that a manual gate lists only so that approvers see the whole run, each with the rule that approves it when it is on its
    /// own, as in a retry.
    /// </summary>
    public IReadOnlyDictionary<int, RuleHit> ListedReads => _listedReads;

    /// <summary>
    /// Asks at the first step that needs approval, for every later step whose command and preview are known by then. An approval is for an
    /// exact command, so a step that needs approval and is completed later asks again.
    /// </summary>
    private ImmutableArray<PlannedGate> PlanRunApproval()
    {
        var needsApproval = steps.Select(s => autoApproval.FindBlockingRule(s.Planned, s.Step) is not null).ToList();
        var knownAfter = steps.Select(s => FindLastDependency(s.Planned)).ToList();
        var isCovered = new bool[steps.Count];
        var gates = new List<PlannedGate>();
        for (var opener = 0; opener < steps.Count; opener++)
        {
            if (isCovered[opener] || !needsApproval[opener])
                continue;
            var first = opener;
            // Ask before a loop or rolling update starts, so that no host waits for approval while it is out of its load balancer.
            while (first > 0 && !isCovered[first - 1] && GetGroupKey(steps[first].Step) is { } key && GetGroupKey(steps[first - 1].Step) == key
                && Math.Max(knownAfter[opener], knownAfter[first - 1]) < steps[first - 1].Planned.Number)
                first--;
            var beforeStep = steps[first].Planned.Number;
            var covered = Enumerable.Range(first, steps.Count - first)
                .Where(i => !isCovered[i] && (i == opener || knownAfter[i] < beforeStep)).ToList();
            covered.ForEach(i => isCovered[i] = true);
            gates.Add(CreateRunGate([.. covered.Select(i => steps[i])], isFirst: gates.Count == 0));
        }

        var automatic = GroupAdjacentSteps(steps.Where((_, i) => !isCovered[i]), s => !IsLateBound(s)).Select(unit => CreateUnitGate(unit, null));
        return [.. gates.Concat(automatic).OrderBy(g => g.BeforeStep)];
    }

    private static string? GetGroupKey(RunbookStep step) => step.Wave?.Key ?? step.LoopKey;

    private PlannedGate CreateRunGate(List<(PlannedStep Planned, RunbookStep Step)> covered, bool isFirst)
    {
        var beforeStep = covered[0].Planned.Number;
        var rule = isFirst
            ? new RuleHit("gate.once", "One approval covers all steps whose commands and previews are known.")
            : new RuleHit("gate.late", $"Step {beforeStep} needs its own approval, because its command or preview depends on earlier steps.");
        var gate = CreateGate(covered, [.. covered.Select(s => s.Planned.Number)], beforeStep, rule);
        foreach (var (planned, step) in covered)
        {
            if (autoApproval.FindReadRule(planned, step) is { } readRule)
                _listedReads[planned.Number] = readRule;
        }

        return gate;
    }

    /// <summary>
    /// Returns the number of the step after which this step's command and preview are final: 0 if they are final from the start, or its own
    /// number if they are completed just before it runs. A condition decides only whether a step runs.
    /// </summary>
    private int FindLastDependency(PlannedStep step)
    {
        if (step.Terminal is { Sources.IsEmpty: false })
            return step.Number;
        if (step.Template is not { Needs.IsDefaultOrEmpty: false })
            return 0;
        if (StepOutputSubstitution.DependsOnlyOnTimestamp(step))
            return 0;
        if (!_joinsKnownValues && !StepOutputSubstitution.DependsOnlyOnPreview(step))
            return step.Number;
        var producers = step.Template.Needs.Where(name => name != StepOutputSubstitution.Timestamp);
        return producers.Max(name => _numbersById.GetValueOrDefault(name.Split('.')[1], step.Number));
    }
}
