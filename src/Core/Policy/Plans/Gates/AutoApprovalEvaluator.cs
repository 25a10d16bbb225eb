using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Gates;

/// <summary>
/// Decides whether a gate can be approved automatically. The stored runbook's confidence must meet the threshold, the blast radius must be
/// at most medium, and the environment must be dev or staging. Critical steps and steps that need two approvals never qualify. A step that
/// is proven read-only has full confidence unless its author specifies a quorum. Client input never affects the decision.
/// </summary>
internal sealed class AutoApprovalEvaluator(EnvironmentProfile profile, PolicyData policy)
{
    /// <summary>The rule ID recorded for an auto-approved gate.</summary>
    public const string RuleId = "auto.confidence";

    private readonly TargetEnvironment _environment = EnvironmentProfileCatalog.GetRules(profile).Environment;

    /// <summary>Returns the rule that requires manual approval of the step, or null if the step can be auto-approved.</summary>
    public RuleHit? FindBlockingRule(PlannedStep planned, RunbookStep step)
    {
        if (planned.Decision.TwoKey)
            return new RuleHit("gate.two-key", $"Step {planned.Number} needs two approvals: {planned.Decision.Reason}");
        if (planned.Critical)
            return new RuleHit("gate.critical", $"Step {planned.Number} is critical and always requires approval.");
        if (ReviewedPreviewRule.FindRuleHit(planned.Decision) is not null || RowPreviewRule.CanAutoApprove(planned, profile, policy))
            return null;
        if (planned.Decision.Verdict == Verdict.RequireApproval)
            return planned.Decision.Rules[0];
        if (_environment == TargetEnvironment.Prod)
            return policy.ShouldAutoApproveReads(profile) && IsApprovableAsReadOnly(planned, step) ? null
                : !policy.GetApprovalSettings(profile).ShouldAutoApproveReads ? new RuleHit("gate.prod", "Auto-approval is disabled in prod.")
                : UnprovenReadDetector.ExplainUnprovenRead(planned, profile, policy)
                    ?? new RuleHit("gate.prod-change", "In prod, a step needs approval unless it is proven to be read-only.");
        if (planned.BlastRadius > BlastRadius.Medium)
            return new RuleHit("gate.high-blast", $"Step {planned.Number} has a high blast radius.");
        if (MeetsConfidenceThreshold(step))
            return UnprovenReadDetector.FindBlockingRule(planned, profile, policy);
        return IsApprovableAsReadOnly(planned, step)
            ? null
            : UnprovenReadDetector.ExplainUnprovenRead(planned, profile, policy) ?? new RuleHit("gate.below-confidence", ExplainApproval(planned, step));
    }

    /// <summary>Returns the rule that approves the step as a read, or null if it is not one or needs approval anyway.</summary>
    public RuleHit? FindReadRule(PlannedStep planned, RunbookStep step) =>
        planned.Decision.Verdict == Verdict.Allow && IsApprovableAsReadOnly(planned, step) && FindBlockingRule(planned, step) is null
            ? CreateReadRule()
            : null;

    /// <summary>Returns the rule that justifies auto-approving a gate over these steps.</summary>
    public RuleHit ExplainAutoApproval(IEnumerable<(PlannedStep Planned, RunbookStep Step)> covered)
    {
        if (covered.Select(s => ReviewedPreviewRule.FindRuleHit(s.Planned.Decision)).FirstOrDefault(r => r is not null) is { } reviewed)
            return reviewed;
        if (covered.All(s => RowPreviewRule.CanAutoApprove(s.Planned, profile, policy)))
            return RowPreviewRule.AutoApproval;
        var environmentName = _environment.ToWireName();
        var confidentSteps = covered.Where(s => _environment != TargetEnvironment.Prod && MeetsConfidenceThreshold(s.Step)).ToList();
        if (confidentSteps.Count == 0)
            return CreateReadRule();
        var leastConfident = confidentSteps.MinBy(s => s.Step.ConfidenceScore - s.Step.AutoApproveThreshold).Step;
        return new RuleHit(
            RuleId,
            $"Approved automatically: confidence {FormatScore(leastConfident.ConfidenceScore)} meets the threshold {FormatScore(leastConfident.AutoApproveThreshold)}, blast radius "
                + $"at most {confidentSteps.Max(s => s.Planned.BlastRadius).ToWireName()}, environment {environmentName}."
        );
    }

    // A score means nothing to someone whose runbook sets none.
    private static string ExplainApproval(PlannedStep planned, RunbookStep step) => step switch
    {
        { ConfidenceScore: > 0 } => $"Step {planned.Number} requires approval: confidence {FormatScore(step.ConfidenceScore)} is below the threshold "
            + $"{FormatScore(step.AutoApproveThreshold)} for auto-approval.",
        { Quorum: not null } => $"Step {planned.Number} requires approval, because the runbook names its approvers.",
        _ => $"Step {planned.Number} requires approval, because it may make changes.",
    };

    private static bool MeetsConfidenceThreshold(RunbookStep step) => step.ConfidenceScore >= step.AutoApproveThreshold;

    private RuleHit CreateReadRule() => new(RuleHit.ReadOnlyRuleId, $"Approved automatically: read-only, environment {_environment.ToWireName()}.");

    // With `reads: automatic`, a step such as `test` or `sleep`, which inspects nothing, counts as a read too.
    private bool IsApprovableAsReadOnly(PlannedStep planned, RunbookStep step) =>
        step.Quorum is null && (policy.TreatsHarmlessStepsAsReads(profile)
            ? planned.Keep.IsDefaultOrEmpty && ReadOnlyStepAnalyzer.HasNoSideEffects(planned, profile, policy)
            : ReadOnlyStepAnalyzer.IsProvenReadOnly(planned, profile, policy));

    private static string FormatScore(double value) => value.ToString("0.####", CultureInfo.InvariantCulture);
}
