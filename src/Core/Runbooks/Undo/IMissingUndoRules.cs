using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>Optional rules for the changes that a kind of target cannot undo, although it can undo others.</summary>
internal interface IMissingUndoRules
{
    /// <summary>Returns a sentence that helps the author of a step without its mandatory rollback, or null.</summary>
    string? Advise(PlannedStep step, PlanningRequest request);

    /// <summary>Returns why a typed command has no undo although people expect one, as a clause, or null.</summary>
    string? Explain(PlannedStep step);

    /// <summary>Returns whether the step can run without its automatic rollback if its target cannot save it.</summary>
    bool IsUndoOptional(PlannedStep step);
}
