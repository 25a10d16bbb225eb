using Cavra.Actors.Policy;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tells the approvers of a whole run which of its steps their approval does not cover.</summary>
internal static class LaterApprovalRule
{
    private const string RuleId = "gate.later";

    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<int> steps, ImmutableArray<RuleHit> rules)
    {
        // A request that replaces another starts with that one's rules.
        if (rules.Any(rule => rule.Id == RuleId) || !rules.Any(rule => rule.Id == "gate.once"))
            return rules;
        var gates = session.Plan.Gates.Where(gate => !gate.Automatic && gate.BeforeStep > steps[0] && !gate.StepNumbers.Intersect(steps).Any());
        int[] later = [.. gates.Select(gate => gate.BeforeStep).Where(number => session.Steps[number - 1].IsAhead).Distinct()];
        if (later.Length == 0)
            return rules;
        var reason = $"The run asks again before {session.Labels.Mention(later)}, whose command or preview depends on earlier steps.";
        return rules.Add(new(RuleId, reason));
    }
}
