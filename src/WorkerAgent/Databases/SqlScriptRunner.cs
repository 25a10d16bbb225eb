using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases.Connector;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a step's changes in one transaction, and reports what a failure has left behind.</summary>
internal sealed class SqlScriptRunner(DatabaseStepContext context, ImmutableArray<SqlStatement> statements, SqlSession session, TimeProvider time)
{
    // A procedure in another language can commit through its own interface.
    private const string CommittingProcedureSql = """
        SELECT 1 FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang, pg_catalog.parse_ident($1) parts
        WHERE proname = parts[cardinality(parts)] AND prokind = 'p' AND lanname <> 'sql'
            AND (lanname <> 'plpgsql' OR prosrc ~* '\m(commit|rollback|call|do)\M')
        """;

    private readonly PlannedDatabase _database = context.Database;
    private readonly Func<SqlStatement, string?> _selectRole = SqlOwnership.CreateRoleSelector(context.Database, statements);
    private readonly SqlStatementRunner _runner = new(context, session);
    private readonly StringBuilder _output = new();
    private readonly bool _hasOneAction = statements.Count(statement => !SqlScript.IsSetting(statement, context.Database.IsPostgres)) == 1;
    private readonly ApprovedRowCount? _approvedRows = UnsavedRowRunner.FindApprovedRows(context.Invocation.Step);
    private long _initialTotal;
    private PendingCommit? _commit;
    private bool _isCommitting;
    private bool _isStandalone;
    private bool _isBatched;
    private string? _role;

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
        if (result.Outcome != StepOutcome.Failed)
            return result;
        return runner.HasMatchedNoRows() ? RowFailures.MarkUnchanged(result) : result with { IsPartial = runner._isBatched };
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
            if (await FindReplacedSessionAsync(cancellationToken) is { } replaced)
                return RowFailures.MarkUnchanged(CreateFailure(replaced) with { Reason = StepReason.DigestMismatch });
            await _runner.BeginAsync(cancellationToken);
            _initialTotal = await ReadTotalAsync(cancellationToken);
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

    private async Task<string?> FindReplacedSessionAsync(CancellationToken cancellationToken) =>
        context.Invocation.Step.ApprovedSessions is { IsDefaultOrEmpty: false } approved
            ? await new SessionInspector(new(session, _database.IsPostgres)).FindReplacedAsync(statements, approved, cancellationToken)
            : null;

    private async Task<StepExecutionResult?> RunStatementsAsync(CancellationToken cancellationToken)
    {
        foreach (var (index, statement) in statements.Index())
        {
            await SwitchRoleAsync("LOCAL", _selectRole(statement), cancellationToken);
            _isBatched = await CommitsBatchesAsync(statement, cancellationToken);
            await session.StartStatementAsync(statement, cancellationToken);
            try
            {
                if (_isBatched)
                    await NoticeReporter.FollowAsync(context, RunStandaloneAsync(statements[..index], statement, cancellationToken), time);
                else
                    _output.Append(await SqlErrorReporter.TrackAsync(index, _runner.RunAsync(statement, cancellationToken))).Append('\n');
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.ActiveSqlTransaction
                && !_isStandalone && _database.MaxRows is null && _hasOneAction && !SqlScript.IsSetting(statement, isPostgres: true))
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

    private async Task SwitchRoleAsync(string scope, string? role, CancellationToken cancellationToken)
    {
        if (role != _role)
            await session.ExecuteAsync(SqlOwnership.FormatSwitch(scope, role), cancellationToken);
        _role = role;
    }

    /// <summary>A procedure that cannot commit stays in the step's transaction, where a failure certainly changes nothing.</summary>
    private async Task<bool> CommitsBatchesAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        if (_database is not { IsPostgres: true, CanCommitBatches: true } || context.Invocation.Step.IsRollback)
            return false;

        var terms = new SqlTerms(statement.Text, isPostgres: true);
        return terms.Words is ["do", ..]
            || (terms.Words is ["call", _, "(", ..] && await session.QueryAsync(new(CommittingProcedureSql, [terms.Sources[1]]), cancellationToken) is [_, ..]);
    }

    /// <summary>Runs a statement that commits on its own, such as VACUUM, CREATE INDEX CONCURRENTLY or a block with COMMIT.</summary>
    private async Task RunStandaloneAsync(ImmutableArray<SqlStatement> settings, SqlStatement statement, CancellationToken cancellationToken)
    {
        var postgres = (PostgresSession)session;
        await session.ExecuteAsync("ROLLBACK; BEGIN", cancellationToken);
        _role = null;
        // A concurrent statement waits for every older transaction, and does not block reads or writes meanwhile.
        var lockTimeout = postgres.IsConcurrentStatement ? context.Invocation.Step.Timeout : SqlStatementRunner.LockTimeout;
        await _runner.SetPostgresTimeoutsAsync("SESSION", lockTimeout, cancellationToken);
        foreach (var setting in settings)
            await session.QueryAsync(setting, cancellationToken);
        await SwitchRoleAsync("SESSION", _selectRole(statement), cancellationToken);
        var typed = await PostgresStatementInspector.ApplyTypesAsync(session, statement, cancellationToken);
        await context.Invocation.EnsureLease();
        cancellationToken.ThrowIfCancellationRequested();
        _isStandalone = true;
        await postgres.ExecuteOutsideTransactionAsync(typed, cancellationToken);
        _output.Append("done\n");
    }

    private async Task<StepExecutionResult?> CommitAsync(CancellationToken cancellationToken)
    {
        if (_runner.ChangedRows > _database.MaxRows && !context.Invocation.Step.IsRollback)
            return await RollBackAsync(CreateFailure($"the SQL changes {_runner.ChangedRows} rows, but max_rows is {_database.MaxRows}"), null);
        await SwitchRoleAsync("LOCAL", null, cancellationToken);
        await session.CheckDeferredConstraintsAsync(cancellationToken);
        if (_approvedRows?.FindExcess(_runner.ChangedRows, await ReadTotalAsync(cancellationToken) - _initialTotal) is { } excess)
            return await RollBackAsync(CreateFailure(excess) with { Reason = StepReason.DigestMismatch }, null);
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

    /// <summary>Only PostgreSQL has approvals by count.</summary>
    private async Task<long> ReadTotalAsync(CancellationToken cancellationToken) =>
        _approvedRows is null ? 0 : await UnsavedRowRunner.ReadTotalAsync(session, cancellationToken);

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
        var remainder = _database.CanCommitBatches
            ? "any batches that were committed stay"
            : "changes that the server cannot roll back may remain";
        failure = rollback.IsComplete
            ? RowFailures.MarkUnchanged(failure)
            : failure with { Detail = $"{failure.Detail}; {remainder}", IsPartial = true };
        return rollback.Advice is null ? failure : failure with { Detail = $"{failure.Detail}; {rollback.Advice}" };
    }
}
