using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>The inventory hosts that steps can affect. Requirements and emergency rules see these.</summary>
internal static class AffectedHosts
{
    /// <summary>Lists the hosts that a step can log in to. A playbook can delegate tasks to each of them, and to no other host.</summary>
    public static IEnumerable<string> ListOwn(PlannedStep step) => step.Hosts.IsDefault ? [] : step.Hosts.Select(host => host.Name);

    /// <summary>Lists a step's own hosts, and the hosts of its group that it runs for, whatever its connector is.</summary>
    public static IEnumerable<string> ListForStep(SessionPlan plan, PlannedStep step) =>
        // Only groups with several hosts mark their steps as repeated.
        ListOwn(step).Union(step.Repeat?.Hosts ?? plan.RoundOf(step.Number)?.Hosts ?? [], StringComparer.Ordinal);

    /// <summary>Lists the hosts of several steps, each once.</summary>
    public static IEnumerable<string> ListForSteps(SessionPlan plan, IEnumerable<PlannedStep> steps) =>
        steps.SelectMany(step => ListForStep(plan, step)).Distinct(StringComparer.Ordinal);

    /// <summary>Lists the hosts of all steps that may run, each once.</summary>
    public static IEnumerable<string> ListForRun(SessionPlan plan) => ListForSteps(plan, plan.Steps.Where(step => step.Omitted is null));
}
