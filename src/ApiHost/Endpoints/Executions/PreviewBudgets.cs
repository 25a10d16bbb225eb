using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// What a plan's action budgets have left at this moment, for the preview: a step whose budget is used up asks a human when its turn comes.
/// </summary>
internal sealed class PreviewBudgets(ImmutableArray<TargetAction> actions, DateTimeOffset now)
{
    /// <summary>Reads the counted actions that the plan's budgets look back on.</summary>
    public static async Task<PreviewBudgets> Read(
        SessionPlan plan,
        TenantId tenant,
        ITargetActions store,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var steps = plan.Steps.Where(s => s.ActionBudget is not null && !s.Targets.IsDefaultOrEmpty).ToList();
        if (steps.Count == 0) return new([], now);
        var targets = steps.SelectMany(s => s.Targets).Distinct(StringComparer.Ordinal).ToImmutableArray();
        return new(
            await store.Since(tenant, targets, now - TimeSpan.FromSeconds(steps.Max(s => s.ActionBudget!.PerSeconds)), cancellationToken),
            now
        );
    }

    /// <summary>The step's budget with what is used of it on each target; null without one.</summary>
    public PreviewBudget? Of(PlannedStep step)
    {
        if (step.ActionBudget is not { } budget) return null;
        var since = now - TimeSpan.FromSeconds(budget.PerSeconds);
        var used = step.Targets.Select(target => new UsedBudget(target, actions.Count(a => a.Target == target && a.At > since))).ToImmutableArray();
        return new(budget.PerSeconds, budget.Max, used.Any(u => u.Count >= budget.Max), used);
    }
}

/// <summary>How often a step may act on a target, and whether that is used up on one of its targets.</summary>
internal sealed record PreviewBudget(int PerSeconds, int Max, bool Exhausted, ImmutableArray<UsedBudget> Used);

/// <summary>Actions on a target that count now.</summary>
internal sealed record UsedBudget(string Target, int Count);
