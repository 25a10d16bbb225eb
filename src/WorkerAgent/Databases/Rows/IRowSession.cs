using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Previews, commits and undoes changes to rows on one kind of server. No transaction stays open between calls.</summary>
internal interface IRowSession : IAsyncDisposable
{
    bool MayHaveCommitted { get; }

    /// <summary>What the queries among the statements returned in the latest transaction.</summary>
    IReadOnlyList<SqlResultTable> QueryResults { get; }

    /// <summary>The result of each statement in the latest transaction. Empty unless the session was asked to keep them instead.</summary>
    IReadOnlyList<StatementResult> StatementResults { get; }

    /// <summary>Runs the statements twice and rolls them back. Values that differ between the runs are treated as generated.</summary>
    Task<RowPreview> PreviewAsync(IReadOnlyList<SqlStatement> statements, bool rehearsesUndo);

    /// <summary>Runs the statements and their undo, and rolls both back. Throws if the undo does not restore the rows.</summary>
    Task<SavedRows> RehearseAsync(IReadOnlyList<SqlStatement> statements);

    /// <summary>Runs the statements, and commits them if <paramref name="confirm"/> returns true. It is called while the rows are locked.</summary>
    /// <returns>The changes, and their outcome or null if they were not confirmed.</returns>
    Task<(SavedRows Saved, CommitOutcome? Outcome)> ApplyAsync(
        IReadOnlyList<SqlStatement> statements, UndoExemptions exemptions, Func<SavedRows, Task<bool>> confirm);

    /// <summary>Undoes changes, newest first, in one transaction, and commits it if <paramref name="confirm"/> returns true.</summary>
    Task<(List<RowUndo> Undos, CommitOutcome? Outcome)> UndoAsync(IEnumerable<SavedRows> records, Func<List<RowUndo>, bool> confirm);
}
