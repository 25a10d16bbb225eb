using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Hosts.Copying;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresStatementAdapter(DatabaseStepContext context, PostgresSession session) : StatementAdapter
{
    private const string ResetSql = "SET TRANSACTION READ ONLY; SELECT pg_catalog.pg_stat_clear_snapshot(); SAVEPOINT cavra_read";

    // With row_security off, the server fails instead of leaving rows out. The session's date style is not the server's.
    private const string ExportSettingsSql = "SET LOCAL row_security = off; SET LOCAL DateStyle TO DEFAULT";

    internal override OwnTimeouts Timeouts { get; } = new PostgresTimeouts(session, context.Results.AddMessage);

    internal override async Task LimitTransactionAsync(CancellationToken cancellationToken)
    {
        await PostgresTimeouts.SetAsync(session, "LOCAL", SqlStatementRunner.LockTimeout, context.Invocation.Step.Timeout, cancellationToken);
        if (context.Database.IsWrapped)
            await session.ExecuteAsync("SET LOCAL DateStyle TO DEFAULT", cancellationToken);
    }

    /// <summary>The server counts the rows of <c>CREATE TABLE AS</c> like those of a query, which the driver reports only per statement.</summary>
#pragma warning disable CS0618 // Its replacement exists only for batches.
    internal override long? CountRows(DbDataReader reader) =>
        ((NpgsqlDataReader)reader).Statements is [{ StatementType: StatementType.Select } query] ? (long)query.Rows : base.CountRows(reader);
#pragma warning restore CS0618

    internal override Task<SqlStatement> CompleteAsync(SqlStatement statement, CancellationToken cancellationToken) =>
        PostgresStatementInspector.ApplyTypesAsync(session, statement, cancellationToken);

    internal override Stream? OpenValue(DbDataReader reader, int column, ColumnKind kind) =>
        kind is ColumnKind.Text or ColumnKind.Binary ? reader.GetStream(column) : null;

    internal override Task StartReadAsync(CancellationToken cancellationToken) => session.ExecuteAsync(ResetSql, cancellationToken);

    /// <summary>Canceling a query fails the transaction, and releases the locks that show which tables it read.</summary>
    internal override async Task RecoverReadAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        await session.ExecuteAsync("ROLLBACK TO cavra_read", cancellationToken);
        await PostgresStatementInspector.TryParseAsync(session, statement, cancellationToken);
    }

    internal override Task<string?> FindHiddenRowsWarningAsync(CancellationToken cancellationToken) =>
        PostgresStatementInspector.CheckRowSecurityAsync(session, cancellationToken);

    internal override Task<long> ImportAsync(ImportFile file, CancellationToken cancellationToken) =>
        PostgresImporter.ImportAsync(session.TypedConnection, file, isSaved: false, cancellationToken);

    internal override async Task<bool> TryExportAsync(
        SqlExport export, SqlStatementRunner runner, DownloadWriter download, CancellationToken cancellationToken)
    {
        await session.ExecuteAsync(ExportSettingsSql, cancellationToken);
        try
        {
            foreach (var setting in context.Statements[..^1])
            {
                await runner.RunAsync(setting, cancellationToken);
                await session.ExecuteAsync("SET TRANSACTION READ ONLY", cancellationToken);
            }

            await CopyAsync(export, download, cancellationToken);
            return true;
        }
        catch (PostgresException error) when (error.Routine == "check_enable_rls")
        {
            context.Results.AddMessage(@"HINT:  To export only the rows that the read user sees, write SET row_security = on; before \copy.");
            throw;
        }
    }

    private async Task CopyAsync(SqlExport export, DownloadWriter download, CancellationToken cancellationToken)
    {
        // The driver rejects a statement that starts with a comment.
        await using var rows = await session.BeginExportAsync($"COPY {export.Source} TO{export.Rest}", export.IsBinary, cancellationToken);
        try
        {
            await download.CopyFromAsync(rows, cancellationToken);
        }
        catch (Exception error) when (error is OperationCanceledException or OrchestratorClientException)
        {
            // Closing the stream alone would receive all remaining rows.
            if (session.IsOpen)
                await ((NpgsqlRawCopyStream)rows).CancelAsync();
            throw;
        }
    }
}
