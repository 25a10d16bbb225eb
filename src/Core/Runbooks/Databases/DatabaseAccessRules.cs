using Cavra.Actors.Approvals;
using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Decides who can send their own SQL to a database, and who can see what it returns.</summary>
public static class DatabaseAccessRules
{
    private const string AuditorRole = "auditor";

    /// <summary>Returns a refusal if the plan sends SQL to a database whose groups do not include the actor.</summary>
    public static Refusal? RefuseUnlessMember(SessionPlan? plan, Actor actor) => plan?.Steps
        .Where(step => !SqlScript.IsCheck(step.Command)).Select(step => step.Database).OfType<PlannedDatabase>()
        .Where(database => !InventoryDatabase.IsMember(actor, database.Groups))
        .Select(database => Refusal.Create(
            ApiError.DatabaseForbidden, $"Only these groups can query the database {database.Name}: {string.Join(", ", database.Groups)}."))
        .FirstOrDefault();

    /// <summary>
    /// Returns whether the actor is an auditor, or was and still is in the database's groups. Removing a group ends its access, and reusing a
    /// name for another database does not reveal earlier results.
    /// </summary>
    public static bool CanSeeResults(Actor actor, PlannedDatabase planned, InventoryDatabase? current) =>
        actor.HasRole(AuditorRole) || (InventoryDatabase.IsMember(actor, planned.Groups) && InventoryDatabase.IsMember(actor, current?.Groups ?? []));

    /// <summary>Returns whether the actor has decided on the approval, or is being asked to.</summary>
    public static bool IsApprover(Actor actor, IApproval approval) =>
        (!actor.IsProgram && ApprovalEligibilityEvaluator.HasVoted(approval, actor))
        || ApprovalEligibilityEvaluator.GetVoteError(approval, actor) is null;
}
