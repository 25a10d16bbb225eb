using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Lets a step count as read-only although it uses values from earlier steps. The plan evaluates the command with a plain name in place of
/// each value. The server and the worker both repeat the evaluation with the real values, and deny the step if the result is weaker.
/// </summary>
public static class DeferredReadChecker
{
    /// <summary>The ID of the rule that denies a step whose values make it no longer read-only.</summary>
    public const string RuleId = "reads.value";

    /// <summary>Returns the step with the strongest assumption that its command supports while it still contains placeholders.</summary>
    internal static PlannedStep AssumeRead(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        if (step is not { Template: { } template, Ask: null })
            return step;
        // A rollback's values may be known only after the step has run, which is too late to deny the step.
        var proven = step with { ReadAssumption = ReadAssumption.Proven };
        if (template.Rollback is null && IsAssumptionTrue(proven, profile, data))
            return proven;
        var apparent = step with { ReadAssumption = ReadAssumption.Apparent };
        return step.Rollback is null && IsAssumptionTrue(apparent, profile, data) ? apparent : step;
    }

    /// <summary>Returns the rule that denies the step if its values contradict the plan's assumption; otherwise null.</summary>
    /// <param name="step">The step with its values substituted. For per-host values, the variant for one host.</param>
    public static RuleHit? FindViolation(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step.ReadAssumption == ReadAssumption.None || IsAssumptionTrue(step, profile, data) ? null : new RuleHit(
            RuleId,
            $"Step {step.Number} was planned as read-only, but it is not read-only when checked against the current policy using the values from earlier steps. "
                + "Start a new run with values that the program cannot interpret as options or subcommands.");

    private static bool IsAssumptionTrue(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step.ReadAssumption == ReadAssumption.Proven
            ? ReadOnlyStepAnalyzer.HasNoSideEffects(step, profile, data)
            : ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data);
}
