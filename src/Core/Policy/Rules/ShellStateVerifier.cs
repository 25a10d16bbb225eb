using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Verifies that a step's real shell state keeps what the plan concluded from the predicted state. The plan may have waived an approval, a
/// lock or a rollback because the step only reads, and the policy verdict alone does not show that.
/// </summary>
public static class ShellStateVerifier
{
    /// <summary>The ID of the rule that denies a step whose carried state changes its classification.</summary>
    public const string RuleId = "terminal.state-changes-step";

    /// <summary>Returns a denial if the state makes the step or its rollback riskier than planned; otherwise null.</summary>
    public static PolicyDecision? FindDenial(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        if (step.Terminal is not { } terminal || (terminal.State.IsDefault && terminal.Changes.IsDefault))
            return null;
        // A notebook's block is planned with the real state of its first machine instead of a prediction.
        var baseline = terminal with { State = terminal.Scope is null ? default : terminal.State, Changes = default };
        var planned = Classify(step with { Terminal = baseline }, profile, data);
        foreach (var actual in StepShellState.SplitByState(step).Select(variant => Classify(variant, profile, data)))
        {
            var change = planned.Proofs.Zip(actual.Proofs).Any(proof => proof.First && !proof.Second) ? "is no longer proven to be read-only"
                : actual.Radius > planned.Radius ? "has a larger blast radius"
                : null;
            if (change is null)
                continue;
            var reason = $"Step {step.Number} is riskier than planned. Because of the variables or working directory set by earlier steps, it {change}.";
            return new() { Verdict = Verdict.Deny, Reason = reason, Rules = [new RuleHit(RuleId, reason)], Revision = data.DecisionRevision };
        }

        return null;
    }

    private static (bool[] Proofs, BlastRadius Radius) Classify(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        var (command, rollback) = (PolicyQuestion.ForStep(step, profile), PolicyQuestion.ForRollback(step, profile));
        bool[] proofs =
        [
            ReadOnlyStepAnalyzer.IsReadOnly(command, data),
            rollback is null || ReadOnlyStepAnalyzer.IsReadOnly(rollback, data),
            ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data),
            step.IsProvenReadOnly && ReadOnlyStepAnalyzer.IsPrivilegedRead(step, profile, data),
            UnprovenReadDetector.FindBlockingRule(step, profile, data) is null,
        ];
        var radii = new[] { command, rollback }.OfType<PolicyQuestion>()
            .Select(q => data.BlastThresholds?.ComputeBlastRadius(0, q) ?? BlastRadius.Low);
        return (proofs, radii.Append(step.BlastRadius).Max());
    }
}
