using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Lets a command run although a host refuses its optional rollback, wherever it could also have been submitted without one.</summary>
internal static class OptionalUndoRule
{
    /// <summary>Repeats the decision for a step that has gained an inspection. A lockout guard depends on its undo.</summary>
    public static PlannedStep ApplyToInspected(PlannedStep step, RunbookStep source, PlanningRequest request)
    {
        if (step is not { HostChange: { } change, OfferedUndo: null, Guard: null or { IsOptional: true, Unit: null } })
            return step;
        return step with { HostChange = change with { IsUndoOptional = Applies(source, change, request, isInspected: true) } };
    }

    public static bool Applies(RunbookStep step, PlannedHostChange change, PlanningRequest request, bool isInspected)
    {
        if (!IsDispensable(step, request) || change.Items.Any(HostPaths.IsProtected))
            return false;
        if (!request.AcceptsMissingRollback)
            return false;
        if (change.IsExpandedOnHost)
            return true;
        // Policy takes any other step for reversible, so a person must see the refusal, and no custom rule may depend on it.
        return isInspected && !request.HasRulesOnUndo;
    }

    /// <summary>A runbook's default rollback must not stop a step that could have run without one.</summary>
    private static bool IsDispensable(RunbookStep step, PlanningRequest request) => step.Rollback switch
    {
        { IsOptional: true } => true,
        { IsDefault: true } => request is { HasDefaultProtection: true, FollowsAuthor: true, HasRulesOnUndo: false, IsEmergency: false },
        _ => false,
    };
}
