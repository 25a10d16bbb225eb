using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optionally adds what depends on other steps, after all are planned and before policy decides.</summary>
internal interface IPlanCompleter
{
    void CompletePlan(List<(PlannedStep Planned, RunbookStep Step)> steps, PlanningContext context);
}
