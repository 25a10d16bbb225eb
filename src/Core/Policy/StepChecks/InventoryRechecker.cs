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
        var round = isRollback ? null : request.Plan.FindRoundForStep(step.Number);
        var scope = new RecheckScope(
            inventory, request.Plan.Environment, round?.Hosts ?? [], () => request.Progress.GetPendingHosts(step.Number, isRollback));
        if (StepTarget.ForStep(step).FindChange(scope) is not { } change)
            return null;
        return new(change.RuleId, $"{ChangeIntro}: {change.Description}.");
    }
}
