using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>The optional rules that give a kind of target <c>rollback: auto</c> (ADR 37). The worker's part is an <c>IChangeHandler</c>.</summary>
internal interface IUndoRules
{
    /// <summary>What a rollback restores, as a plural noun for messages.</summary>
    string ObjectsName { get; }

    /// <summary>Returns why the step's fields rule out <c>rollback: auto</c>, or null.</summary>
    string? FindProblem(RunbookStep step);

    /// <summary>Names what the command does that evidently cannot be undone, or returns null. The worker must enforce the same limits.</summary>
    string? FindIrreversibleAction(AnalyzedCommand command);

    /// <summary>Returns how much of the step its automatic rollback takes back.</summary>
    Reversal GetReversal(PlannedStep step);

    /// <summary>Returns how much of a step without a rollback the worker can save for an <see cref="OfferedUndo"/>.</summary>
    Reversal ForecastOffer(PlannedStep step, RunbookStep source) => Reversal.None;

    /// <summary>Returns a value that is equal for the steps that one step can undo together.</summary>
    string? GetScope(PlannedStep step);

    /// <summary>Directs a step that undoes a part of a run at that part's target.</summary>
    RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part);
}
