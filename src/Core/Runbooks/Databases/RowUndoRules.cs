using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Undoes a change to rows from the values that the worker has saved (ADR 43), and explains why other SQL has no undo.</summary>
internal sealed class RowUndoRules : IUndoRules, IMissingUndoRules
{
    public string ObjectsName => "rows";

    /// <summary>Returns a refusal if a step of the undo would restore the original step's rows to another server.</summary>
    public static Refusal? CheckAddress(PlannedStep original, PlannedStep undo)
    {
        if (original.Database is not { } saved || undo.Database is not { } current)
            return null;
        if (saved.Name != current.Name || FormatAddress(saved) == FormatAddress(current))
            return null;
        return Refusal.Create(ApiError.DatabaseInvalid,
            $"The address of the database {saved.Name} has changed from {FormatAddress(saved)} to {FormatAddress(current)}. "
            + "To undo the run, change it back.");
    }

    /// <summary>It depends on the database, so <see cref="RowChangeDetector"/> checks the planned step.</summary>
    public string? FindProblem(RunbookStep step) => null;

    public string? FindIrreversibleAction(AnalyzedCommand command) => null;

    public Reversal GetReversal(PlannedStep step) => Reversal.Exact;

    public Reversal ForecastOffer(PlannedStep step, RunbookStep source) => RowChangeDetector.CanTryUnasked(step) ? Reversal.Exact : Reversal.None;

    public string? GetScope(PlannedStep step) => step.Database?.Name;

    public RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part) => undo with
    {
        Connector = PlannedDatabase.ConnectorName,
        Database = part.Steps[0].Database?.Name,
        // The connector takes its text as one argument.
        Command = new() { Argv = [string.Join(' ', undo.Command.Argv)] },
    };

    public string? Advise(PlannedStep step, PlanningRequest request)
    {
        if (step.Database is not { } database)
            return null;
        if (!database.AllowPreviews && RowChangeDetector.IsRowChange(step.Command, database.Url))
            return $"For automatic rollbacks, an admin can run `cavra db edit {database.Name} --allow-previews`.";
        if (database.GetEngine().Rows.OnlyOffersUndo && RowChangeDetector.IsRowChange(step.Command, database.Url))
            return AutomaticRollback.Advice;
        if (SqlStepRules.IsMistyped(step))
            return "If you meant a query, check the SQL for typos and invisible characters.";
        return null;
    }

    public string? Explain(PlannedStep step) => step.Database?.GetEngine().Rows.ExplainMissingUndo(step.Command, step.Database);

    public bool IsUndoOptional(PlannedStep step) => step.Database?.IsUndoOptional == true;

    private static string FormatAddress(PlannedDatabase database)
    {
        var address = database.FormatEndpoint() + new Uri(database.Url).AbsolutePath;
        return database.Jump is { } jump ? $"{address} via {jump.Address}:{jump.Port}" : address;
    }
}
