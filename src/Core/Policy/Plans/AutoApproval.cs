using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// A gate may open by itself when the stored runbook's confidence reaches the threshold, blast radius is at most medium and the environment is
/// dev or staging; never for critical steps and those that need two approvals. A step proven to only read has full confidence, unless its author
/// says who decides it. Nothing a client sends plays a part.
/// </summary>
internal sealed class AutoApproval(EnvironmentProfile profile, PolicyData policy)
{
    /// <summary>Rule id of a gate that opens by itself.</summary>
    public const string Rule = "auto.confidence";

    private readonly TargetEnvironment _environment = EnvironmentProfiles.Of(profile).Environment;

    /// <summary>Why a human must decide, or null when the step meets auto-approval.</summary>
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

    /// <summary>The rule by which a gate over these steps opens.</summary>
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
