using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Decides whether a gate can be approved automatically. The stored runbook's confidence must meet the threshold, the blast radius must be
/// at most medium, and the environment must be dev or staging. Critical steps and steps that need two approvals never qualify. A step that
/// is proven read-only has full confidence unless its author specifies a quorum. Client input never affects the decision.
/// </summary>
internal sealed class AutoApproval(EnvironmentProfile profile, PolicyData policy)
{
    /// <summary>The rule ID recorded for an auto-approved gate.</summary>
    public const string Rule = "auto.confidence";

    private readonly TargetEnvironment _environment = EnvironmentProfiles.Of(profile).Environment;

    /// <summary>Returns the rule that requires manual approval of the step, or null if the step can be auto-approved.</summary>
    public RuleHit? Obstacle(PlannedStep planned, RunbookStep step)
    {
        if (planned.Decision.TwoKey)
            return new RuleHit("gate.two-key", $"Step {planned.Number} needs two approvals: {planned.Decision.Reason}");
        if (planned.Critical)
            return new RuleHit("gate.critical", $"Step {planned.Number} is critical and always requires approval.");
        if (ReviewedPreview.Of(planned.Decision) is not null)
            return null;
        if (planned.Decision.Verdict == Verdict.RequireApproval)
            return planned.Decision.Rules[0];
        if (_environment == TargetEnvironment.Prod)
            return policy.ReadsUnasked(profile) && Reads(planned, step) ? null
                : new RuleHit("gate.prod", "Auto-approval is disabled in prod.");
        if (planned.BlastRadius > BlastRadius.Medium)
            return new RuleHit("gate.high-blast", $"Step {planned.Number} has a high blast radius.");
        if (IsConfident(step))
            return UnprovenReads.FindObstacle(planned, profile, policy);
        return Reads(planned, step)
            ? null
            : UnprovenReads.Explain(planned, profile, policy) ?? new RuleHit(
                "gate.below-confidence",
                $"Step {planned.Number} requires approval: confidence {Text(step.ConfidenceScore)} is below the threshold "
                    + $"{Text(step.AutoApproveThreshold)} for auto-approval."
            );
    }

    /// <summary>Returns the rule that justifies auto-approving a gate over these steps.</summary>
    public RuleHit Reason(IEnumerable<(PlannedStep Planned, RunbookStep Step)> covered)
    {
        if (covered.Select(s => ReviewedPreview.Of(s.Planned.Decision)).FirstOrDefault(r => r is not null) is { } reviewed)
            return reviewed;
        var name = _environment.WireName();
        var changing = covered.Where(s => _environment != TargetEnvironment.Prod && IsConfident(s.Step)).ToList();
        if (changing.Count == 0)
            return new RuleHit(RuleHit.Reads, $"Approved automatically: read-only, environment {name}.");
        var least = changing.MinBy(s => s.Step.ConfidenceScore - s.Step.AutoApproveThreshold).Step;
        return new RuleHit(
            Rule,
            $"Approved automatically: confidence {Text(least.ConfidenceScore)} meets the threshold {Text(least.AutoApproveThreshold)}, blast radius "
                + $"at most {changing.Max(s => s.Planned.BlastRadius).WireName()}, environment {name}."
        );
    }

    private static bool IsConfident(RunbookStep step) => step.ConfidenceScore >= step.AutoApproveThreshold;

    private bool Reads(PlannedStep planned, RunbookStep step) => step.Quorum is null && ReadingProof.Holds(planned, profile, policy);

    private static string Text(double value) => value.ToString("0.####", CultureInfo.InvariantCulture);
}
