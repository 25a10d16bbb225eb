using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Determines how much of a plan can be done and approved before its <see cref="RunWindow"/> opens.</summary>
public static class RunWindowRule
{
    /// <summary>Returns the steps that never run before the window: all but previews, and proven reads outside a rolling update.</summary>
    public static IEnumerable<PlannedStep> ListHeldSteps(SessionPlan plan)
    {
        var previews = plan.Steps.Select(step => step.Preview?.PreviewStepId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        return plan.Steps.Where(step => step.Omitted is null && !IsRepeatableRead(step) && !previews.Contains(step.StepId ?? ""));
    }

    /// <summary>Returns a warning if the run will need a person after it has started, or null.</summary>
    public static string? DescribeLaterWait(SessionPlan plan)
    {
        if (ListHeldSteps(plan).FirstOrDefault() is not { } first) return null;
        if (plan.Gates.FirstOrDefault(gate => !gate.Automatic && gate.BeforeStep > first.Number) is { } later)
            return $"Step {later.StepNumbers[0]} cannot be approved in advance, so the run will wait for an approver there.";

        var manual = plan.Steps.FirstOrDefault(step => step is { Ask: not null, Omitted: null });
        return manual is null ? null : $"Step {manual.Number} is manual, so the run will wait for an answer there.";
    }

    private static bool IsRepeatableRead(PlannedStep step) =>
        step is { Ask: null, Rollback: null, Wave: null } && (step.IsProvenReadOnly || step.EnforceReadOnly);
}
