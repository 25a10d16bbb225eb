using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>How often a target may be acted on before a human has to agree (<c>action_budget</c>).</summary>
internal static class ActionBudgets
{
    /// <summary>The rule's id, in events, approvals and the preview.</summary>
    public const string Rule = "budget.exhausted";

    /// <summary>The rule that holds a step back; null when its budget has room on every one of its targets, or it has none.</summary>
    public static RuleHit? UsedUp(PlannedStep step, ImmutableArray<TargetAction> actions, DateTimeOffset now)
    {
        if (step.ActionBudget is not { } budget) return null;
        foreach (var target in step.Targets)
        {
            var since = now - TimeSpan.FromSeconds(budget.PerSeconds);
            var counted = actions.Where(a => a.Target == target && a.At > since).Select(a => a.At).Order().ToArray();
            if (counted.Length < budget.Max) continue;
            var free = counted[^budget.Max] + TimeSpan.FromSeconds(budget.PerSeconds);
            return new(
                Rule,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"action budget reached: {counted.Length} actions on {target} within {TimeSpan.FromSeconds(budget.PerSeconds):c} (limit: "
                        + $"{budget.Max}); approval is required until {free.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC"
                )
            );
        }

        return null;
    }
}
