using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Connectors.Sql;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a step's statements. A change is one transaction. Each read has its own connection and is never committed.</summary>
internal sealed class SqlScriptRunner(DatabaseStepContext context, SqlSession session, StringBuilder output)
{
    private const int LockTimeoutSeconds = 5;

    private const string ActiveTransactionState = "25001";

    private readonly PlannedDatabase _database = context.Database;
    private readonly SqlStatementRunner _runner = new(context, session);
    private SqlStatement _current = new("", []);
    private DbTransaction? _transaction;
    private bool _isCommitting;

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        foreach (var statements in context.Statements.Chunk(context.Database.CanWrite ? SqlScript.MaxStatements : 1))
        {
            await using var session = await OpenSessionAsync(context, cancellationToken);
            if (await new SqlScriptRunner(context, session, output).RunTransactionAsync(statements, cancellationToken) is { } failure)
                return failure;
        }

        return await context.CompleteAsync(output.ToString());
    }

    private static async Task<SqlSession> OpenSessionAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        try
        {
            return await context.Connections.OpenSessionAsync(context.Results.AddMessage, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            throw new StepStartException(StepReason.Unreachable, $"the step ended before {context.Database.Endpoint} accepted its connection");
        }
    }

    /// <summary>Returns the failure, or null.</summary>
    private async Task<StepExecutionResult?> RunTransactionAsync(SqlStatement[] statements, CancellationToken cancellationToken)
    {
        try
        {
            _transaction = await session.BeginTransactionAsync(cancellationToken);
            await RunStatementsAsync(statements, cancellationToken);
            // Closing the session rolls back a read.
            return _database.CanWrite && _transaction is not null ? await CommitAsync(cancellationToken) : null;
        }
        // A driver's other exceptions can quote a value too, so none may reach the worker's log.
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var failure = SqlErrorReporter.Report(error, context.Results);
            foreach (var line in session.GetErrorDetails(error, _current))
                context.Results.AddMessage(line);
            if (!_database.CanWrite)
                return failure;
            var isAnswered = session.IsOpen && (session.IsServerError(error) || session.IsServerError(error.InnerException ?? error));
            return _isCommitting && !isAnswered ? ToUnknown(failure) : await RollBackAsync(failure);
        }
    }

    private static StepExecutionResult ToUnknown(StepExecutionResult failure) => failure with
    {
        Outcome = StepOutcome.Unknown,
        ExitCode = null,
        Detail = $"{failure.Detail}; the database did not confirm whether the change was committed",
    };

    private async Task RunStatementsAsync(SqlStatement[] statements, CancellationToken cancellationToken)
    {
        try
        {
            await SetTimeoutsAsync(cancellationToken);
            foreach (var statement in statements)
                output.Append(await _runner.RunAsync(_current = statement, _transaction, cancellationToken)).Append('\n');
        }
        catch (DbException error) when (error.SqlState == ActiveTransactionState && _transaction is not null
            && _database is { IsPostgres: true, CanWrite: true, MaxRows: null } && statements.Count(s => !SqlScript.IsSetting(s, true)) == 1)
        {
            // Statements such as VACUUM and CREATE INDEX CONCURRENTLY commit on their own.
            await _transaction.RollbackAsync(cancellationToken);
            _transaction = null;
            _isCommitting = true;
            output.Clear();
            await RunStatementsAsync(statements, cancellationToken);
        }
    }

    /// <summary>The server enforces these limits even if the worker dies. A local setting does not outlive its transaction in a pooler.</summary>
    private async Task SetTimeoutsAsync(CancellationToken cancellationToken)
    {
        var seconds = (long)Math.Ceiling(context.Invocation.Step.Timeout.TotalSeconds);
        var scope = _transaction is null ? "SESSION" : "LOCAL";
        var sql = _database.IsPostgres
            ? $"SET {scope} lock_timeout = '{LockTimeoutSeconds}s'; SET {scope} statement_timeout = '{seconds}s'; "
                + $"SET {scope} idle_in_transaction_session_timeout = '{seconds}s'"
            : $"SET SESSION innodb_lock_wait_timeout = {LockTimeoutSeconds}, lock_wait_timeout = {LockTimeoutSeconds}, wait_timeout = {seconds + 1}";
        await using var command = session.CreateCommand(new(sql, []), _transaction);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private async Task<StepExecutionResult?> CommitAsync(CancellationToken cancellationToken)
    {
        if (_runner.ChangedRows > _database.MaxRows && !context.Invocation.Step.IsRollback)
            return await RollBackAsync(new()
            {
                Outcome = StepOutcome.Failed,
                Reason = StepReason.ExpectationFailed,
                Detail = $"the SQL changes {_runner.ChangedRows} rows, but max_rows is {_database.MaxRows}",
            });
        await session.CheckDeferredConstraintsAsync(_transaction!, cancellationToken);
        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        _isCommitting = true;
        await _transaction!.CommitAsync(cancellationToken);
        return null;
    }

    private async Task<StepExecutionResult> RollBackAsync(StepExecutionResult failure)
    {
        if (_transaction is null)
            return failure;
        bool? isUndone;
        try
        {
            // PostgreSQL commits nothing by itself, so closing the session is enough.
            isUndone = _database.IsPostgres ? true : await session.RollBackTransactionAsync(_transaction, [], _isCommitting);
        }
        catch (Exception error) when (error is DbException or InvalidOperationException)
        {
            isUndone = null;
        }

        return isUndone switch
        {
            true => failure with { Detail = failure.Detail + "; nothing was changed", IsUnchanged = true },
            false => failure with { Detail = failure.Detail + "; changes that the server cannot roll back may remain" },
            null => ToUnknown(failure),
        };
    }
}
