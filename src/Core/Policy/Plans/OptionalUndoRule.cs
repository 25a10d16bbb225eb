using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Lets an ad hoc command run although a host refuses its undo, wherever it could also have been submitted without a rollback.</summary>
internal static class OptionalUndoRule
{
    /// <summary>Repeats the decision for a step that has gained an inspection. A lockout guard depends on its undo.</summary>
    public static PlannedStep ApplyToInspected(PlannedStep step, RunbookStep source, CompileRequest request)
    {
        if (step is not { HostChange: { } change, Guard: null or { IsOptional: true, Unit: null } })
            return step;
        return step with { HostChange = change with { IsUndoOptional = Applies(source, change, request, isInspected: true) } };
    }

    public static bool Applies(RunbookStep step, PlannedHostChange change, CompileRequest request, bool isInspected)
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
        return isInspected && !isUsedByRules && !request.HasExternalPolicy;
    }
}
