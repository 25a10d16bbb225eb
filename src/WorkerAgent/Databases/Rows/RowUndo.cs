namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The effect of an undo in its transaction.</summary>
/// <param name="Changes">The rows that it changed, with exempt columns masked. Those left to triggers are marked as derived.</param>
/// <param name="Conflicts">The later changes of others to the saved rows, and the rows that they made depend on them.</param>
internal sealed record RowUndo(List<TableChange> Changes, List<TableChange> Conflicts, UndoExemptions Exemptions);
