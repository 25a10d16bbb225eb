using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>Optionally finds a rollback for a step whose author wrote none.</summary>
internal interface IRollbackInferrer
{
    /// <summary>Returns whether an automatic rollback would cover every effect of the step.</summary>
    bool CanInferRollback(PlannedStep step, PlanningRequest request);

    /// <summary>Returns whether the command only makes restored objects take effect, so that repeating it is its rollback.</summary>
    bool IsActivation(PlannedStep step);
}
