using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Lets an ad hoc command run although a host refuses its undo, wherever it could also have been submitted without a rollback.</summary>
internal static class OptionalUndoRule
{
    public static bool Applies(RunbookStep step, PlannedHostChange change, CompileRequest request)
    {
        if (step.Rollback is not { IsOptional: true } || !request.AllowsTreeUndo || change.Items.Any(HostPaths.IsProtected))
            return false;
        var settings = request.Policy.GetApprovalSettings(request.Profile);
        if (EnvironmentProfileCatalog.GetRules(request.Profile).RollbackMandatory && !settings.CanApproveIrreversibleAlone)
            return false;
        if (change.IsExpandedOnHost)
            return true;
        // Policy takes any other step for reversible, so a person must see the refusal, and no custom rule may depend on it.
        var isUsedByRules = request.Policy.Requirements.Any(rule => rule.When.Facts.Any(fact => fact is ("step", "irreversible" or null)));
        return step is not { Preview: null, Inspection: null } && !isUsedByRules && !request.HasExternalPolicy;
    }
}
