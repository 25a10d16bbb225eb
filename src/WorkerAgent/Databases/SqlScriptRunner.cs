using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a step's changes in one transaction, and reports what a failure has left behind.</summary>
internal sealed class SqlScriptRunner(DatabaseStepContext context, SqlSession session, TimeProvider time) : ISqlCaller
{
    private readonly PlannedDatabase _database = context.Database;
    private readonly SqlExecutor _executor = new(session, context.Statements);
    private readonly ScriptAdapter _adapter = context.Driver.CreateScriptAdapter(context, session, time);
    private readonly SqlStatementRunner _runner = new(context, session);
    private readonly StringBuilder _output = new();
    private readonly ApprovedRowCount? _approvedRows = UnsavedRowRunner.FindApprovedRows(context.Invocation.Step);
    private long _initialTotal;

    public bool HasOneAction => SqlScript.HasOneAction(context.Statements, context.Engine);

    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        // Invalid SQL must fail before a connection is opened.
        context = context with { Statements = context.Statements };
        SqlScriptRunner runner;
        await using (var session = await context.OpenSessionAsync(cancellationToken))
        {
            runner = new(context, session, time);
            if (await runner.RunTransactionAsync(cancellationToken) is { } failure)
                return failure;
        }

        var result = await context.CompleteAsync(runner._output.ToString());
        if (result.Outcome != StepOutcome.Failed)
            return result;
        return runner.HasMatchedNoRows() ? RowFailures.MarkUnchanged(result) : result with { IsPartial = runner._adapter.IsBatched };
    }

    Task ISqlCaller.PrepareAsync(SqlStatement statement, CancellationToken cancellationToken) => _adapter.PrepareAsync(statement, cancellationToken);

    async Task ISqlCaller.RunAsync(int index, CancellationToken cancellationToken)
    {
        _output.Append(await _adapter.RunAsync(index, SendAsync, cancellationToken)).Append('\n');
        context.Results.EndStatement(_runner.RowCount);

        Task<string> SendAsync() => SqlErrorReporter.TrackAsync(index, _runner.RunAsync(context.Statements[index], cancellationToken));
    }

    Task ISqlCaller.WarnAsync(string skipped) => context.WarnAsync($"Warning: {skipped}.");

    private static StepExecutionResult CreateFailure(string detail) =>
        new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = detail };

    private static StepExecutionResult ToUnknown(StepExecutionResult failure) => failure with
    {
        Outcome = StepOutcome.Unknown,
        ExitCode = null,
        Detail = $"{failure.Detail}; the database did not confirm whether the change was committed",
    };

    private bool HasMatchedNoRows() =>
        _runner.ChangedRows == 0 && !_adapter.HasWritten && context.Statements.All(statement => SqlScript.HasRowCount(statement, context.Engine));

    /// <summary>Returns the failure, or null.</summary>
    private async Task<StepExecutionResult?> RunTransactionAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await FindReplacedSessionAsync(cancellationToken) is { } replaced)
                return RowFailures.MarkUnchanged(CreateFailure(replaced) with { Reason = StepReason.DigestMismatch });
            await _runner.BeginAsync(cancellationToken);
            _initialTotal = await ReadTotalAsync(cancellationToken);
            if (await _executor.RunAsync(this, cancellationToken) is { } skipped)
                return CreateFailure(skipped) with { IsUnchanged = true };
            return _adapter.IsStandalone ? null : await CommitAsync(cancellationToken);
        }
        // A driver's other exceptions can quote a value too, so none may reach the worker's log.
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            if (_executor.MayHaveCommitted(error))
                return await ResolveCommitAsync(error);
            var failure = _runner.ReportError(error);
            if (_adapter.IsStandalone && !_executor.IsAnswered(error))
                return ToUnknown(failure);
            return DescribeRemainder(failure, await _executor.RollBackAsync(error));
        }
    }

    private async Task<string?> FindReplacedSessionAsync(CancellationToken cancellationToken)
    {
        if (context.Invocation.Step.ApprovedSessions is not { IsDefaultOrEmpty: false } approved || context.Driver.Impact is not { } rules)
            return null;
        return await rules.CreateSessionInspector(rules.CreateCatalog(session)).FindReplacedAsync(context.Statements, approved, cancellationToken);
    }

    private async Task<StepExecutionResult?> CommitAsync(CancellationToken cancellationToken)
    {
        if (_runner.ChangedRows > _database.MaxRows && !context.Invocation.Step.IsRollback)
            return await RollBackAsync(CreateFailure($"the SQL changes {_runner.ChangedRows} rows, but max_rows is {_database.MaxRows}"));
        await _adapter.EndStatementsAsync(cancellationToken);
        await session.CheckDeferredConstraintsAsync(cancellationToken);
        if (_approvedRows?.FindExcess(_runner.ChangedRows, await ReadTotalAsync(cancellationToken) - _initialTotal) is { } excess)
            return await RollBackAsync(CreateFailure(excess) with { Reason = StepReason.DigestMismatch });
        await _adapter.PrepareCommitAsync(cancellationToken);
        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        await _executor.CommitAsync(cancellationToken);
        return null;
    }

    private async Task<long> ReadTotalAsync(CancellationToken cancellationToken) =>
        _approvedRows is null ? 0 : (await context.Driver.CountChangedRowsAsync(session, cancellationToken)).Sum(table => table.Counts.Sum());

    private async Task<StepExecutionResult?> ResolveCommitAsync(Exception error)
    {
        // The transaction stays in progress until its connection closes.
        await session.DisposeAsync();
        var isCommitted = await _adapter.ResolveCommitAsync();
        return isCommitted switch
        {
            true => null,
            false => await RollBackAsync(_runner.ReportError(error)),
            null => ToUnknown(_runner.ReportError(error)),
        };
    }

    private async Task<StepExecutionResult> RollBackAsync(StepExecutionResult failure) =>
        DescribeRemainder(failure, await session.RollBackAsync(serverError: null));

    private StepExecutionResult DescribeRemainder(StepExecutionResult failure, SqlRollbackResult? rollback)
    {
        if (rollback is null)
            return ToUnknown(failure);
        var remainder = _database.CanCommitBatches
            ? "any batches that were committed stay"
            : "changes that the server cannot roll back may remain";
        failure = rollback.IsComplete
            ? RowFailures.MarkUnchanged(failure)
            : failure with { Detail = $"{failure.Detail}; {remainder}", IsPartial = true };
        return rollback.Advice is null ? failure : failure with { Detail = $"{failure.Detail}; {rollback.Advice}" };
    }
}
