using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optionally completes a step of a kind of target, once it is known whether the step only reads.</summary>
internal interface IChangePlanner
{
    /// <summary>Adds what the worker must save for the step, and where it may write.</summary>
    PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context);
}
