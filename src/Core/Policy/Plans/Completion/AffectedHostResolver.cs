using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Completion;

/// <summary>Lists the inventory hosts that steps can affect. Requirements and emergency rules are evaluated against these hosts.</summary>
internal static class AffectedHostResolver
{
    /// <summary>Lists the hosts that a step can log in to. A playbook can delegate tasks to each of them, and to no other host.</summary>
    public static IEnumerable<string> ListDirectHosts(PlannedStep step) => step.HostNames;

    /// <summary>Lists a step's direct hosts plus the group hosts that it runs for, regardless of its connector.</summary>
    public static IEnumerable<string> ListForStep(SessionPlan plan, PlannedStep step) =>
        // Only groups with several hosts mark their steps as repeated.
        ListDirectHosts(step).Union(step.Repeat?.Hosts ?? plan.FindRoundForStep(step.Number)?.Hosts ?? [], StringComparer.Ordinal);

    /// <summary>Lists the distinct hosts of the given steps.</summary>
    public static IEnumerable<string> ListForSteps(SessionPlan plan, IEnumerable<PlannedStep> steps) =>
        steps.SelectMany(step => ListForStep(plan, step)).Distinct(StringComparer.Ordinal);

    /// <summary>Lists the distinct hosts of all steps that are not omitted from the plan.</summary>
    public static IEnumerable<string> ListForSession(SessionPlan plan) => ListForSteps(plan, plan.Steps.Where(step => step.Omitted is null));
}
