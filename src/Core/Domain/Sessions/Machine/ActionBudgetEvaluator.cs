using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Enforces <c>action_budget</c>, which limits how often steps can act on a target before approval is required.</summary>
internal static class ActionBudgetEvaluator
{
    /// <summary>The rule ID shown in events, approvals and the plan preview.</summary>
    public const string RuleId = "budget.exhausted";

    /// <summary>
    /// Returns a rule hit if the step's action budget is exhausted on any target, or null if it is not or the step has no budget.
    /// </summary>
    public static RuleHit? FindExhaustedBudget(PlannedStep step, ImmutableArray<TargetAction> actions, DateTimeOffset now)
    {
        if (step.ActionBudget is not { } budget)
            return null;
        foreach (var target in step.Targets)
        {
            var since = now - TimeSpan.FromSeconds(budget.PerSeconds);
            var actionTimes = actions.Where(a => a.Target == target && a.At > since).Select(a => a.At).Order().ToArray();
            if (actionTimes.Length < budget.Max) continue;
            var availableAt = actionTimes[^budget.Max] + TimeSpan.FromSeconds(budget.PerSeconds);
            return new(
                RuleId,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"action budget reached: {actionTimes.Length} actions on {target} within {TimeSpan.FromSeconds(budget.PerSeconds):c} (limit: "
                        + $"{budget.Max}); approval is required until {availableAt.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC"
                )
            );
        }

        return null;
    }
}
