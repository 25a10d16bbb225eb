using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optionally lets the steps of a kind of target lock less than their whole target.</summary>
internal interface ILockPlanner
{
    /// <summary>Lists the scopes that a step locks instead of its target, unless its author has declared that target.</summary>
    IEnumerable<string> ListScopes(PlannedStep step, PlanningRequest request);
}
