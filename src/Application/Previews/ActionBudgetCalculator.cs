using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Previews;

/// <summary>
/// Calculates the current usage of a plan's action budgets for the preview. A step whose budget is exhausted requires human approval when
/// the session reaches it.
/// </summary>
public sealed class ActionBudgetCalculator(ImmutableArray<TargetAction> actions, DateTimeOffset now)
{
    /// <summary>Loads the past actions that fall within the time windows of the plan's budgets.</summary>
    public static async Task<ActionBudgetCalculator> LoadForPlanAsync(
        SessionPlan plan,
        TenantId tenant,
        ITargetActionReader store,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var steps = plan.Steps.Where(s => s.ActionBudget is not null && !s.Targets.IsDefaultOrEmpty).ToList();
        if (steps.Count == 0) return new([], now);
        var targets = steps.SelectMany(s => s.Targets).Distinct(StringComparer.Ordinal).ToImmutableArray();
        return new(
            await store.GetActionsSinceAsync(
                tenant, targets, now - TimeSpan.FromSeconds(steps.Max(s => s.ActionBudget!.PerSeconds)), cancellationToken),
            now
        );
    }

    /// <summary>Returns the step's budget and its usage on each target, or null if the step has no budget.</summary>
    public PreviewBudget? GetBudgetUsage(PlannedStep step)
    {
        if (step.ActionBudget is not { } budget)
            return null;
        var since = now - TimeSpan.FromSeconds(budget.PerSeconds);
        var used = step.Targets.Select(target => new UsedBudget(target, actions.Count(a => a.Target == target && a.At > since))).ToImmutableArray();
        return new(budget.PerSeconds, budget.Max, used.Any(u => u.Count >= budget.Max), used);
    }
}

/// <summary>The limit on how often a step can act on a target, and whether any of its targets has reached the limit.</summary>
public sealed record PreviewBudget(int PerSeconds, int Max, bool Exhausted, ImmutableArray<UsedBudget> Used);

/// <summary>The number of actions on a target within the budget's current time window.</summary>
public sealed record UsedBudget(string Target, int Count);
