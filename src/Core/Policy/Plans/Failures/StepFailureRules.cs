using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Determines how a step failure is handled and whether the profile requires a rollback.</summary>
internal static class StepFailureRules
{
    private const int MaxWarnings = 10;

    /// <summary>
    /// Returns the action to take when a step fails. A step can override the environment's default, but where rollback is mandatory it can
    /// only roll back or pause. In dev, a paused run may go unattended, so a failure rolls back the earlier steps that request it.
    /// </summary>
    /// <param name="rollsBackEarlier">Whether any earlier step is rolled back after a failure.</param>
    public static OnFailure ResolveFailureAction(RunbookStep step, StepPhase phase, bool rollsBackEarlier, ProfileRules profile)
    {
        if (step.OnFailure == OnFailure.Continue && (!profile.RollbackMandatory || IsLowRiskCheck(step, phase)))
            return OnFailure.Continue;
        // A failed manual step does not roll back by default, because its operator is present and can decide how to continue.
        var rollsBack = step is { Rollback: not null, Ask: null } && (step.RequiresRollback || profile.RollbackMandatory);
        rollsBack |= profile.Environment == TargetEnvironment.Dev && rollsBackEarlier;
        var defaultAction = rollsBack ? OnFailure.Rollback : profile.Environment == TargetEnvironment.Dev ? OnFailure.Fail : OnFailure.Pause;
        if (step.OnFailure is not { } requested)
            return defaultAction;
        return profile.RollbackMandatory && requested is not (OnFailure.Rollback or OnFailure.Pause) ? defaultAction : requested;
    }

    /// <summary>Returns a warning for each step whose <c>on_failure</c> the plan has replaced with a safer action.</summary>
    public static ImmutableArray<string> DescribeReplacedActions(IEnumerable<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile) =>
    [
        .. steps.Where(s => s.Planned.Omitted is null && s.Step.OnFailure is { } requested && requested != s.Planned.OnFailure)
            .DistinctBy(s => (s.Planned.Name, s.Step.OnFailure)).Take(MaxWarnings)
            .Select(s => $"on_failure: {FailureField.Format(s.Step)} does not apply to step {s.Planned.Number} ({s.Planned.Name}) in "
                + $"{profile.Environment.ToWireName()}, where a failure must not leave changes unattended. The step uses "
                + $"on_failure: {s.Planned.OnFailure.ToWireName()}, but a scheduled or alert-driven run ends if it has nothing to roll back. Remove the setting."),
    ];

    /// <summary>
    /// Returns the number of retries after the first attempt. Unless the runbook sets it, idempotent non-destructive checks get one retry
    /// and other steps get none.
    /// </summary>
    public static int GetMaxRetries(RunbookStep step, StepPhase phase, bool destructive) =>
        step.MaxRetries ?? (!destructive && IsCheck(step, phase) && step.Idempotent ? 1 : 0);

    /// <summary>
    /// Returns whether the profile requires a rollback that the step does not have. Non-destructive checks with a low blast radius are
    /// exempt.
    /// </summary>
    public static bool LacksRollback(RunbookStep step, StepPhase phase, bool destructive, ProfileRules profile) =>
        profile.RollbackMandatory && step is { Rollback: null, Irreversible: false, Undo: null, RollbackOf: null }
        && (destructive || !IsLowRiskCheck(step, phase));

    private static bool IsLowRiskCheck(RunbookStep step, StepPhase phase) =>
        IsCheck(step, phase) && !step.Destructive && step.BlastRadius == BlastRadius.Low;

    private static bool IsCheck(RunbookStep step, StepPhase phase) => phase != StepPhase.Main || step.IsCheck;
}
