using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Explains why a step requires approval and what would change that, based on the rules of its gate.</summary>
internal static class ApprovalReasonFormatter
{
    private const int MaxReasonsShown = 3;

    // These rules only determine where a run waits for approval. They do not explain why it is required.
    private static readonly string[] PlacementRuleIds = ["gate.per-phase", "gate.per-step", "gate.per-group", "gate.once", "gate.final-only",
        "gate.later", "scope.allowed"];

    private static readonly Dictionary<string, string> RemediesByRuleId = new(StringComparer.Ordinal)
    {
        ["two-key.high-blast"] = "to need only one approval, target fewer hosts, or lower `blast_radius` if it is overstated",
        ["gate.high-blast"] = "target fewer hosts, or lower `blast_radius` if it is overstated",
        ["two-key.empty-rollback"] = "use a `rollback` that undoes the change so that only one approval is required",
        ["two-key.irreversible"] = "replace `irreversible` with a `rollback` so that only one approval is required",
        ["gate.prod"] = "set `reading_asks_nobody` in the policy to auto-approve read-only steps, or use `--mode once` to approve all steps together",
    };

    /// <summary>Joins the rules' reasons into one string. Returns an empty string if there are none.</summary>
    internal static string FormatReasons(IEnumerable<RuleHit> rules)
    {
        var reasons = SelectExplanatoryRules(rules).Select(r => r.Reason).Distinct().ToList();
        return string.Join(' ', reasons.Take(MaxReasonsShown))
            + (reasons.Count > MaxReasonsShown ? $" And {reasons.Count - MaxReasonsShown} more." : "");
    }

    /// <summary>Returns suggestions for reducing the approval requirement, for the rules that have one.</summary>
    internal static IEnumerable<string> GetRemedies(IEnumerable<RuleHit> rules) =>
        SelectExplanatoryRules(rules).Select(r => RemediesByRuleId.GetValueOrDefault(r.Id)).OfType<string>().Distinct();

    internal static bool IsPlacementRule(string id) => PlacementRuleIds.Contains(id);

    private static List<RuleHit> SelectExplanatoryRules(IEnumerable<RuleHit> rules)
    {
        // An approval also lists the reads that it covers, but they are not why it is required.
        var all = rules.Where(r => r.Id != Actors.Policy.RuleHit.ReadOnlyRuleId).ToList();
        var reasons = all.FindAll(r => !PlacementRuleIds.Contains(r.Id));
        return reasons.Count > 0 ? reasons : all;
    }
}
