using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Hosts.Copying;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>The work of one engine around each statement of a database step, on one session.</summary>
internal abstract class StatementAdapter
{
    /// <summary>Null if queries may see the limits of <see cref="LimitTransactionAsync"/>.</summary>
    internal virtual OwnTimeouts? Timeouts => null;

    /// <summary>Sets the limits that the server enforces even if the worker dies. A transaction has just started.</summary>
    internal abstract Task LimitTransactionAsync(CancellationToken cancellationToken);

    /// <summary>Returns the statement as it must be sent at this moment.</summary>
    internal virtual Task<SqlStatement> CompleteAsync(SqlStatement statement, CancellationToken cancellationToken) => Task.FromResult(statement);

    internal virtual Task PrepareAsync(DbCommand command, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns a value's UTF-8 text as a stream, or null if it can only be read as a whole.</summary>
    internal virtual Stream? OpenValue(DbDataReader reader, int column, ColumnKind kind) => null;

    /// <summary>Returns the row count of the statement that the reader has finished, or null if the server reports none.</summary>
    internal virtual long? CountRows(DbDataReader reader) => reader.RecordsAffected < 0 ? null : reader.RecordsAffected;

    /// <summary>Returns a note on what the step's queries cannot show, or null.</summary>
    internal virtual string? FindReadNote() => null;

    /// <summary>Makes the next query see current data and keeps it from writing, whatever the previous one has done.</summary>
    internal abstract Task StartReadAsync(CancellationToken cancellationToken);

    /// <summary>Makes the session usable again after a query was canceled because its result was too large.</summary>
    internal virtual Task RecoverReadAsync(SqlStatement statement, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns a warning if the server may have hidden rows from the transaction, or null.</summary>
    internal virtual Task<string?> FindHiddenRowsWarningAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Adds the rows of the file to its table, and returns their number.</summary>
    internal virtual Task<long> ImportAsync(ImportFile file, CancellationToken cancellationToken) =>
        throw new ImportException("this worker cannot import files into this database");

    /// <summary>Runs the step's settings, and has the server format the rows. Returns false, and does nothing, if it cannot.</summary>
    internal virtual Task<bool> TryExportAsync(
        SqlExport export, SqlStatementRunner runner, DownloadWriter download, CancellationToken cancellationToken) => Task.FromResult(false);
}
