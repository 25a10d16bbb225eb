using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Decides which steps of a plan the condition of one emergency rule covers.</summary>
internal sealed class EmergencyScope(EmergencyRule rule, PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget)
{
    private readonly ChangeFactsBuilder _facts = new(plan, change, rule.When.Labels.ToHashSet(StringComparer.Ordinal));
    private readonly Dictionary<string, object?> _now = ChangeFactsBuilder.BuildTimeFacts(change.At, TimeZoneInfo.Utc);

    /// <summary>Returns whether the rule's condition is true for a step. Returns false if the condition cannot be evaluated.</summary>
    public bool CoversStep(PlannedStep step, bool isMutating)
    {
        var isOnHosts = ActsOnItsHosts(step, isMutating);
        var isReadOnly = !isMutating && PlanRequirementChecker.IsReadOnlyStep(data, plan, step);
        return _facts.BuildStepViews(KnownStepFacts.Apply(step, plan.EnvironmentProfile, data, isReadOnly), isReadOnly).TrueForAll(facts =>
        {
            facts["now"] = _now;
            // Otherwise `hosts.all(...)` would hold for every step without hosts.
            if (!isOnHosts)
                ChangeFactsBuilder.HideHosts(facts);
            return rule.When.IsMet(ScheduleTicketFacts.Apply(facts, rule.When, change), budget, out var problem) && problem is null;
        });
    }

    /// <summary>
    /// Returns whether a step acts on its hosts. A step in a host group without direct hosts counts only if it connects to nothing else.
    /// Otherwise, wrapping a statement for another team's database in a group would bring it under the rule.
    /// </summary>
    public bool ActsOnItsHosts(PlannedStep step, bool isMutating)
    {
        if (!step.Hosts.IsDefaultOrEmpty)
            return true;
        var addresses = AffectedHostResolver.ListForStep(plan, step)
            .SelectMany(name => new[] { name, change.Inventory.GetValueOrDefault(name)?.Address })
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var isOnlyReadingCluster = step.Cluster is not null && !isMutating;
        return addresses.Count > 0 && (!step.HasTargets || isOnlyReadingCluster)
            && (step.Network.IsDefaultOrEmpty ? !isMutating : step.Network.All(entry => addresses.Contains(ParseHostName(entry))));
    }

    private static string ParseHostName(string entry) => (entry.LastIndexOf(':') is var port and > 0 ? entry[..port] : entry).Trim('[', ']');
}
