using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Decides whether a change on hosts can be undone without a written rollback, and explains why not.</summary>
internal sealed class HostRollbackInferrer : IRollbackInferrer, IMissingUndoRules
{
    public bool CanInferRollback(PlannedStep step, PlanningRequest request) => HostChangePlanner.CanInferRollback(step, request);

    public bool IsActivation(PlannedStep step)
    {
        // A known service has an automatic rollback, unless it is protected.
        var operations = HostCommandAnalyzer.Analyze(step, step.Command).Operations;
        if (operations.Any(operation => operation is { Kind: HostOperationKind.Service, IsReloadCommand: false }))
            return false;

        // A written rollback would also start if only that read failed.
        return !TrailingReadAnalyzer.HasTrailingRead(step.Command, []);
    }

    public string? Advise(PlannedStep step, PlanningRequest request)
    {
        if (step.AllHosts.IsEmpty)
            return null;
        if (HostChangePlanner.ExplainMissingRollback(step, request) is { } problem)
            return $"Cavra cannot roll it back automatically, because {problem}.";
        return HostChangePlanner.NeedsExplicitRollback(HostChangePlanner.AnalyzeForUndo(step, request)) ? AutomaticRollback.Advice : null;
    }

    public string? Explain(PlannedStep step) => HostCommandAnalyzer.ExplainMissingUndo(step);

    public bool IsUndoOptional(PlannedStep step) => step.AppliedChange is { IsUndoOptional: true };
}
