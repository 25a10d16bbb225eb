using Cavra.Actors.Policy.Requirements;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>Shortens the reason for a denial for readers who must not see commands, such as a notification's recipients.</summary>
public static class DenialSummarizer
{
    private const string UndecidedCondition = "so the requirement applies";

    /// <summary>
    /// Removes what follows the first colon, where a reason can quote a command. Inventory changes and the text that an admin wrote for a
    /// requirement contain no commands, so they stay whole.
    /// </summary>
    /// <param name="rules">The rules that denied the step, or an empty array if they are not known.</param>
    public static string RemoveQuotes(string reason, ImmutableArray<RuleHit> rules)
    {
        if (rules is [var rule] && rule.Id.StartsWith(PolicyRequirement.RulePrefix, StringComparison.Ordinal))
        {
            // The error of a condition can name the values that it read.
            return reason.Split(UndecidedCondition + ": ", 2) is [var start, _] ? $"{start}{UndecidedCondition}." : reason;
        }

        var intro = reason.Split(": ", 2)[0];
        return intro.EndsWith(InventoryRechecker.ChangeIntro, StringComparison.Ordinal) ? reason : intro;
    }
}
