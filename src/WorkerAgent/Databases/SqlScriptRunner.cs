using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases.Connector;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a step's changes in one transaction, and reports what a failure has left behind.</summary>
internal sealed class SqlScriptRunner(DatabaseStepContext context, ImmutableArray<SqlStatement> statements, SqlSession session, TimeProvider time)
{
    private readonly PlannedDatabase _database = context.Database;
    private readonly SqlStatementRunner _runner = new(context, session);
    private readonly StringBuilder _output = new();
    private readonly bool _hasOneAction = statements.Count(statement => !SqlScript.IsSetting(statement, context.Database.IsPostgres)) == 1;
    private PendingCommit? _commit;
    private bool _isCommitting;
    private bool _isStandalone;

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        var statements = context.Statements;
        SqlScriptRunner runner;
        await using (var session = await context.OpenSessionAsync(cancellationToken))
        {
            runner = new(context, statements, session, time);
            if (await runner.RunTransactionAsync(cancellationToken) is { } failure)
                return failure;
        }

        var result = await context.CompleteAsync(runner._output.ToString());
        return result.Outcome == StepOutcome.Failed && runner.HasMatchedNoRows() ? RowFailures.MarkUnchanged(result) : result;
    }

    private static StepExecutionResult CreateFailure(string detail) =>
        new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = detail };

    private static StepExecutionResult ToUnknown(StepExecutionResult failure) => failure with
    {
        Outcome = StepOutcome.Unknown,
        ExitCode = null,
        Detail = $"{failure.Detail}; the database did not confirm whether the change was committed",
    };

    private bool HasMatchedNoRows() =>
        _runner.ChangedRows == 0 && _commit is null && statements.All(statement => SqlScript.HasRowCount(statement, _database.IsPostgres));

    /// <summary>Returns the failure, or null.</summary>
    private async Task<StepExecutionResult?> RunTransactionAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _runner.BeginAsync(cancellationToken);
            if (await RunStatementsAsync(cancellationToken) is { } failure)
                return failure;
            return _isStandalone ? null : await CommitAsync(cancellationToken);
        }
        // A driver's other exceptions can quote a value too, so none may reach the worker's log.
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var serverError = session.FindServerError(error);
            var isAnswered = session.IsOpen && serverError is not null;
            if (_isCommitting && !(isAnswered && _database.IsPostgres))
                return await ResolveCommitAsync(error);
            var failure = _runner.ReportError(error);
            return _isStandalone && !isAnswered ? ToUnknown(failure) : await RollBackAsync(failure, serverError);
        }
    }

    private async Task<StepExecutionResult?> RunStatementsAsync(CancellationToken cancellationToken)
    {
        foreach (var (index, statement) in statements.Index())
        {
            await session.StartStatementAsync(statement, cancellationToken);
            try
            {
                _output.Append(await SqlErrorReporter.TrackAsync(index, _runner.RunAsync(statement, cancellationToken))).Append('\n');
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.ActiveSqlTransaction
                && _database.MaxRows is null && _hasOneAction && !SqlScript.IsSetting(statement, isPostgres: true))
            {
                await RunStandaloneAsync(statements[..index], statement, cancellationToken);
            }

            var skipped = await session.CompleteStatementAsync(cancellationToken);
            if (skipped is not null && (_hasOneAction || SqlStatementAnalyzer.AreMaintenance(statements.Select(each => each.Text))))
                return CreateFailure(skipped) with { IsUnchanged = true };
            // A failure would discard the changes of the other statements.
            if (skipped is not null)
                await context.WarnAsync($"Warning: {skipped}.");
        }

        return null;
    }

    /// <summary>Runs a statement that commits on its own, such as VACUUM or CREATE INDEX CONCURRENTLY.</summary>
    private async Task RunStandaloneAsync(ImmutableArray<SqlStatement> settings, SqlStatement statement, CancellationToken cancellationToken)
    {
        var postgres = (PostgresSession)session;
        await session.ExecuteAsync("ROLLBACK; BEGIN", cancellationToken);
        // A concurrent statement waits for every older transaction, and does not block reads or writes meanwhile.
        var lockTimeout = postgres.IsConcurrentStatement ? context.Invocation.Step.Timeout : SqlStatementRunner.LockTimeout;
        await _runner.SetPostgresTimeoutsAsync("SESSION", lockTimeout, cancellationToken);
        foreach (var setting in settings)
            await session.QueryAsync(setting, cancellationToken);
        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        _isStandalone = true;
        await postgres.ExecuteOutsideTransactionAsync(statement.Text, cancellationToken);
        _output.Append("done\n");
    }

    private async Task<StepExecutionResult?> CommitAsync(CancellationToken cancellationToken)
    {
        if (_runner.ChangedRows > _database.MaxRows && !context.Invocation.Step.IsRollback)
            return await RollBackAsync(CreateFailure($"the SQL changes {_runner.ChangedRows} rows, but max_rows is {_database.MaxRows}"), null);
        if (FindExcess() is { } excess)
            return await RollBackAsync(CreateFailure(excess) with { Reason = StepReason.DigestMismatch }, null);
        await session.CheckDeferredConstraintsAsync(cancellationToken);
        if (_database.IsPostgres)
        {
            await context.WarnAsync(await PostgresStatementInspector.CheckRowSecurityAsync(session, cancellationToken));
            _commit = await PendingCommit.FindAsync(session, cancellationToken);
        }

        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        _isCommitting = true;
        await session.CommitAsync(cancellationToken);
        return null;
    }

    /// <summary>A change without an undo was approved by its count. On a busy table, that can grow by a tenth, or by 100 rows.</summary>
    private string? FindExcess()
    {
        if (UnsavedRowRunner.FindApprovedRows(context.Invocation.Step.Planned!) is not { } approved)
            return null;
        var limit = approved + Math.Max(approved / 10, 100);
        return _runner.ChangedRows > limit ? $"the SQL now changes {_runner.ChangedRows} rows, but its approvers saw {approved}" : null;
    }

    private async Task<StepExecutionResult?> ResolveCommitAsync(Exception error)
    {
        // The transaction stays in progress until its connection closes.
        await session.DisposeAsync();
        var isCommitted = _commit is null ? null : await _commit.ResolveAsync(context.Connections, time);
        return isCommitted switch
        {
            true => null,
            false => await RollBackAsync(_runner.ReportError(error), null),
            null => ToUnknown(_runner.ReportError(error)),
        };
    }

    private async Task<StepExecutionResult> RollBackAsync(StepExecutionResult failure, DbException? serverError)
    {
        if (await session.RollBackAsync(serverError) is not { } rollback)
            return ToUnknown(failure);
        failure = rollback.IsComplete
            ? RowFailures.MarkUnchanged(failure)
            : failure with { Detail = failure.Detail + "; changes that the server cannot roll back may remain", IsPartial = true };
        return rollback.Advice is null ? failure : failure with { Detail = $"{failure.Detail}; {rollback.Advice}" };
    }
}
