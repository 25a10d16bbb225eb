using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>Shortens the reason for a denial for readers who must not see commands, such as a notification's recipients.</summary>
public static class DenialSummarizer
{
    /// <summary>
    /// Removes what follows the first colon, where a reason can quote a command. Inventory changes and the text that an admin wrote for a
    /// requirement contain no commands, so they stay whole.
    /// </summary>
    /// <param name="rules">The rules that denied the step, or an empty array if they are not known.</param>
    public static string RemoveQuotes(string reason, ImmutableArray<RuleHit> rules)
    {
        if (rules is [var rule] && rule.Id.StartsWith(PolicyRequirement.RulePrefix, StringComparison.Ordinal))
            return PhraseFallback.RemoveConditionError(reason);
        var isInventoryChange = rules is [var only] && only.Id.StartsWith(TargetChange.RulePrefix, StringComparison.Ordinal);
        return isInventoryChange ? reason : reason.Split(": ", 2)[0];
    }
}
