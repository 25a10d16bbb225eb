using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Selects the approval mode for a copy of a run. A run reports its environment's default mode even if it asked only once, or not at all,
/// and requesting that mode would make every step ask.
/// </summary>
internal static class RepeatedRunModeSelector
{
    /// <summary>Returns the mode to request, or null for the default.</summary>
    internal static string? SelectMode(JsonElement earlier)
    {
        var rules = earlier.GetItems("approvals").SelectMany(approval => approval.GetItems("rules")).Select(rule => rule.GetText("id")).ToList();
        var mode = earlier.GetText("validation_mode");
        var isDefault = (earlier.GetText("environment"), mode) is ("prod", "per_step") or ("staging", "per_phase");
        return rules.Contains("gate.once") ? "once"
            : isDefault && !rules.Exists(id => id.StartsWith("gate.per-", StringComparison.Ordinal)) ? null
            : mode;
    }
}
