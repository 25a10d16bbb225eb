using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Decides which steps of a plan the condition of one emergency rule covers.</summary>
internal sealed class EmergencyScope(Emergency rule, PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget)
{
    private readonly ChangeFacts _facts = new(plan, change, rule.When.Labels.ToHashSet(StringComparer.Ordinal));
    private readonly Dictionary<string, object?> _now = ChangeFacts.Time(change.At, TimeZoneInfo.Utc);

    /// <summary>Returns whether the rule's condition is true for a step. Returns false if the condition cannot be evaluated.</summary>
    public bool Covers(PlannedStep step, bool changes)
    {
        var isOnHosts = IsOnHosts(step, changes);
        return _facts.ListViews(step, reads: !changes && RequirementJudge.OnlyReads(data, plan, step)).TrueForAll(facts =>
        {
            facts["now"] = _now;
            // Otherwise `hosts.all(...)` would hold for every step without hosts.
            if (!isOnHosts)
                ChangeFacts.HideHosts(facts);
            return rule.When.Holds(facts, budget, out var problem) && problem is null;
        });
    }

    /// <summary>
    /// Returns whether a step acts on its hosts. A step in a host group without direct hosts counts only if it connects to nothing else.
    /// Otherwise, wrapping a statement for another team's database in a group would bring it under the rule.
    /// </summary>
    public bool IsOnHosts(PlannedStep step, bool changes)
    {
        if (!step.Hosts.IsDefaultOrEmpty)
            return true;
        var addresses = AffectedHosts.ListForStep(plan, step).SelectMany(name => new[] { name, change.Inventory.GetValueOrDefault(name)?.Address })
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return addresses.Count > 0 && (step.Network.IsDefaultOrEmpty ? !changes : step.Network.All(entry => addresses.Contains(GetHost(entry))));
    }

    private static string GetHost(string entry) => (entry.LastIndexOf(':') is var port and > 0 ? entry[..port] : entry).Trim('[', ']');
}
