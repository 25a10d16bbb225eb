using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Enforces <c>action_budget</c>, which limits how often steps can act on a target before approval is required.</summary>
internal static class ActionBudgets
{
    /// <summary>The rule ID shown in events, approvals and the plan preview.</summary>
    public const string Rule = "budget.exhausted";

    /// <summary>
    /// Returns a rule hit if the step's action budget is exhausted on any target, or null if it is not or the step has no budget.
    /// </summary>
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
