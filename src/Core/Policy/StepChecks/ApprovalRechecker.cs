using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>Finds what the active policy demands of a step beyond the approvals that the step has, or that its plan will ask for.</summary>
internal sealed class ApprovalRechecker(StepCheckRequest request, Lazy<bool> hasChangedAnything)
{
    private readonly PolicyData _policy = request.Policy;
    private readonly SessionPlan _plan = request.Plan;
    private int? _changedHostCount;

    private RequirementRechecker Requirements => field ??= new(request, hasChangedAnything);

    /// <summary>The gates that open before each step runs.</summary>
    private ILookup<int, PlannedGate> GatesByStep => field ??= _plan.Gates
        .SelectMany(gate => gate.StepNumbers.Where(number => number >= gate.BeforeStep), (gate, number) => (Gate: gate, Step: number))
        .ToLookup(entry => entry.Step, entry => entry.Gate);

    public IEnumerable<StepCheckFinding> ListFindings(PlannedStep step)
    {
        if (!request.HasPolicyChanged && !_policy.HasRequirements && _policy.Emergencies.IsEmpty && !request.Progress.IsFilled(step.Number))
            return [];
        var findings = Requirements.ListFindings(step).Concat(ListWithdrawnAutoApproval(step)).Where(f => !IsPlanned(f, step)).ToList();
        if (!_policy.Emergencies.IsEmpty || request.HasPolicyChanged)
            findings.AddRange(IsEmergencyStep(step) ? Requirements.ListUncoveredEmergency(step) : []);
        var quorums = findings.Select(f => f.Quorum).OfType<QuorumExpression>().ToList();
        // One approval must meet all quorums. Otherwise the same person could count for two of them.
        if (quorums.Count > 0
            && request.Progress.GetGrantedQuorums(step.Number).Select(QuorumExpression.Parse).Any(granted => quorums.TrueForAll(granted.Implies)))
            findings.RemoveAll(f => f.Quorum is not null);
        return findings;
    }

    /// <summary>Denies an emergency change that its change record no longer allows.</summary>
    public IEnumerable<StepCheckFinding> ListLapsedEmergency(PlannedStep step) =>
        _policy.Emergencies.IsEmpty ? [] : Requirements.ListLapsedEmergency(step);

    /// <summary>Returns whether the plan's own gate asks for these approvers, or an emergency grant has replaced them.</summary>
    private bool IsPlanned(StepCheckFinding finding, PlannedStep step) =>
        finding.Quorum is { } quorum
        // A grant can open the gate without asking anyone.
        && _plan is { GrantScope: null, GrantMatch: null }
        && ((step.ApprovalPolicy != "automatic" && GatesByStep[step.Number].Any(gate => !gate.Automatic)) || IsEmergencyStep(step))
        && QuorumExpression.Parse(step.Quorum).Implies(quorum);

    private bool IsEmergencyStep(PlannedStep step) =>
        GatesByStep[step.Number].Any(gate => gate.Automatic && gate.Rules.Any(rule => rule.Id == EmergencyEvaluator.RuleId));

    /// <summary>Finds the reasons, apart from command rules and requirements, why a new plan would ask for more than this one does.</summary>
    private IEnumerable<StepCheckFinding> ListWithdrawnAutoApproval(PlannedStep step)
    {
        if (!request.HasPolicyChanged && !request.Progress.IsFilled(step.Number))
            yield break;
        var cause = request.HasPolicyChanged ? RequirementRechecker.PolicyChanged : "The values from earlier steps are now known.";
        if (HasHighBlastRadiusNow(step))
            yield return new(step.Number, new(PolicyEvaluator.HighBlastRule, $"Step {step.Number} has a high blast radius. {cause}"), QuorumExpression.TwoKeys);
        if (!request.HasPolicyChanged || step.Decision.Verdict != Verdict.Allow || step.ApprovalPolicy != "automatic" || IsEmergencyStep(step))
            yield break;
        var isProdRead = _plan.Environment == TargetEnvironment.Prod
            && step.Decision.Rules.Any(rule => rule.Id is RuleHit.ReadOnlyRuleId or RuleHit.RowPreviewRuleId);
        var rule = isProdRead && !_policy.ShouldAutoApproveReads(_plan.EnvironmentProfile)
            ? new RuleHit("gate.prod", "Read-only steps in prod need approval.")
            : UnprovenReadDetector.FindBlockingRule(step, _plan.EnvironmentProfile, _policy);
        rule ??= PrivilegedPreviewRule.NeedsApproval(step, _policy) ? PrivilegedPreviewRule.Approval : null;
        if (rule is not null)
            yield return new(step.Number, rule with { Reason = $"{rule.Reason} {cause}" }, QuorumExpression.OneApprover);
    }

    private bool HasHighBlastRadiusNow(PlannedStep step)
    {
        if (step.Decision.TwoKey || _policy.BlastThresholds is not { } thresholds || PlanRequirementChecker.IsReadOnlyStep(_policy, _plan, step))
            return false;
        var hostCount = request.HasPolicyChanged && !step.Hosts.IsDefaultOrEmpty ? _changedHostCount ??= CountChangedHosts() : 0;
        return PerHostOutputResolver.GetDistinctCommandVariants(step)
            .Any(s => thresholds.ComputeBlastRadius(hostCount, PolicyQuestion.ForStep(s, _plan.EnvironmentProfile)) == BlastRadius.High);
    }

    /// <summary>Counts the hosts that the run changes. A step that adds no host is not analyzed, which matters in long rolling updates.</summary>
    private int CountChangedHosts()
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var step in _plan.Steps.Where(s => s is { Omitted: null, Ask: null, Hosts.IsDefaultOrEmpty: false }))
        {
            if (names.Count >= _policy.BlastThresholds!.High)
                break;
            if (step.Hosts.Any(host => !names.Contains(host.Name)) && !PlanRequirementChecker.IsReadOnlyStep(_policy, _plan, step))
                names.UnionWith(step.Hosts.Select(host => host.Name));
        }

        return names.Count;
    }
}
