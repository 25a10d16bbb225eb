using Cavra.Actors.Access;
using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Decides whether someone without the admin role may save a runbook.</summary>
public static class TeamEditRules
{
    private static readonly RunbookStep DefaultStep = new();

    /// <summary>
    /// Returns a refusal unless an entry allows the edit and no step has a field that needs an admin. An unchanged step counts too, because
    /// other steps and inputs can change its effect.
    /// </summary>
    public static Refusal? Check(AccessMap map, Actor author, Runbook runbook, TargetInventory inventory)
    {
        var scope = AccessScope.ForRunbook(runbook.RunbookId, runbook.Uses.Select(use => use.RunbookId));
        if (map.Check(author, AccessPermission.EditRunbooks, scope) is { } refusal) return refusal;
        foreach (var (_, step) in runbook.EnumerateAllSteps())
        {
            if (FindAdminField(step, author, inventory.Get<InventoryDatabase>()) is { } field)
            {
                return Refusal.Create(
                    ApiError.Forbidden, $"Only an admin can save this runbook, because the step '{step.Name}' has {field}. ");
            }
        }

        return null;
    }

    private static string? FindAdminField(RunbookStep step, Actor author, IReadOnlyDictionary<string, InventoryDatabase> databases) => step switch
    {
        { Credentials.IsEmpty: false } => "credentials",
        { Network.IsEmpty: false } => "network rules",
        { Writable.IsEmpty: false } => "writable paths on the worker",
        _ when step.ConfidenceScore > 0 || step.AutoApproveThreshold < DefaultStep.AutoApproveThreshold => "a confidence score or threshold",
        // Saved runbooks bypass a database's groups, so their author must not.
        { Database: { } name } when !InventoryDatabase.IsMember(author, databases.GetValueOrDefault(name)?.Groups ?? []) =>
            "SQL for a database that you cannot query, or that an input names",
        _ => null,
    };
}
