using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Approvals;

/// <summary>Why people are asked about a step, and what would change that, from the rules of its gate.</summary>
internal static class AskedBecause
{
    private const int MostShown = 3;

    // They say where a run waits, which is no reason by itself.
    private static readonly string[] Places = ["gate.per-phase", "gate.per-step", "gate.per-group", "gate.once", "gate.final-only", "scope.allowed"];

    private static readonly Dictionary<string, string> Changes = new(StringComparer.Ordinal)
    {
        ["gate.below-confidence"] = "set `confidence_score: 0.95` if you are confident that the step is safe",
        ["two-key.high-blast"] = "target fewer hosts, or lower `blast_radius` if it is overstated, so that only one approval is required",
        ["gate.high-blast"] = "target fewer hosts, or lower `blast_radius` if it is overstated",
        ["two-key.irreversible"] = "replace `irreversible` with a `rollback` so that only one approval is required",
        ["gate.prod"] = "set `reading_asks_nobody` in the policy to auto-approve read-only steps, or use `--mode once` to approve all steps together",
    };

    /// <summary>The reasons as one text; empty without any.</summary>
    internal static string Reasons(IEnumerable<JsonElement> rules)
    {
        var all = Of(rules).Select(r => r.Text("reason")).Distinct().ToList();
        return string.Join(' ', all.Take(MostShown)) + (all.Count > MostShown ? $" And {all.Count - MostShown} more." : "");
    }

    /// <summary>What would change the answer, as far as there is something.</summary>
    internal static IEnumerable<string> Remedies(IEnumerable<JsonElement> rules) =>
        Of(rules).Select(r => Changes.GetValueOrDefault(r.Text("id"))).OfType<string>().Distinct();

    private static List<JsonElement> Of(IEnumerable<JsonElement> rules)
    {
        var all = rules.ToList();
        var reasons = all.FindAll(r => !Places.Contains(r.Text("id")));
        return reasons.Count > 0 ? reasons : all;
    }
}
