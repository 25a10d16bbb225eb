using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// Compares the targets that a plan has pinned with the current inventory. An approval covers the pinned copy, so a step cannot
/// follow a change. Labels are left to the requirements, which decide whether they matter.
/// </summary>
internal static class InventoryRechecker
{
    private const string ChangeIntro = "The inventory changed after this run was planned";

    /// <summary>Returns the first change that prevents the step or its rollback from running, or null.</summary>
    public static RuleHit? FindChange(StepCheckRequest request, PlannedStep step, bool isRollback)
    {
        if (request.Inventory is not { } inventory)
            return null;
        var scope = new RecheckScope(inventory, request.Plan.Environment, () => request.Progress.GetPendingHosts(step.Number, isRollback));
        var change = TargetKinds.FindChange(step, scope);

        // In a rolling update, a step elsewhere acts for the hosts of its round, such as on their load balancer.
        if (!isRollback && step.AllHosts.IsEmpty && request.Plan.FindRoundForStep(step.Number) is { } round)
            change ??= HostRechecker.FindUnavailableHost(round.Hosts, scope);
        return change is null ? null : new(change.RuleId, $"{ChangeIntro}: {change.Description}.");
    }
}
