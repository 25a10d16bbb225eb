using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Planning;

/// <summary>Optional defaults that a kind of target adds to a runbook before it is planned. They see the steps of all kinds.</summary>
internal interface IStepDefaults
{
    /// <summary>Returns the runbook with the defaults that decide which steps the plan has, such as a preview.</summary>
    Runbook AddDefaults(PlanningRequest request, IReadOnlyDictionary<string, string> inputs);

    /// <summary>Marks the templates in a step with the types of their values.</summary>
    RunbookStep AddInputTypes(RunbookStep step, PlanningContext context);
}
