using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Connectors;

namespace Cavra.Actors.WorkerAgent.Databases.Connector;

/// <summary>
/// Runs the statements of a <c>connector: sql</c> step. Rows go to standard output, and counts and errors to standard error. When the step
/// is stopped, the running statement is canceled on the server.
/// </summary>
internal sealed class SqlConnectorProgram
{
    private readonly SqlStepRequest _call;
    private readonly StepCancellationMonitor _cancellation;
    private readonly SqlSession _session;

    private int _completedStatements;
    private bool _hasSentStatement;
    private bool _isReading;
    private bool _isCommitting;

    private SqlConnectorProgram(SqlStepRequest call, StepCancellationMonitor cancellation, SqlSession session) =>
        (_call, _cancellation, _session) = (call, cancellation, session);

    private string EndStatement => _call.IsReadOnly ? "ROLLBACK" : "COMMIT";

    private bool HasOneAction =>
        _call.Statements.SelectMany(s => SqlStatementAnalyzer.Classify(s.Text, _call.IsPostgres)).Count(k => k != SqlStatementKind.NoEffect) == 1;

    internal static async Task<int> RunAsync(SqlStepRequest call, StepCancellationMonitor cancellation)
    {
        try
        {
            await using var session = SqlSession.Create(call);
            var exitCode = await new SqlConnectorProgram(call, cancellation, session).ExecuteStatementsAsync();
            await session.DiscardSettingsAsync(cancellation.Token);
            return exitCode;
        }
        catch (Exception error) when (error is ArgumentException or FileNotFoundException or DbException)
        {
            return await PrintErrorAsync(error.Message, RemoteClientConnector.ExitNotSent);
        }
    }

    private async Task<int> ExecuteStatementsAsync()
    {
        try
        {
            await _session.OpenAsync(_cancellation.RemainingTime, _cancellation.Token);
            await _session.PrintRowSecurityWarningAsync(_cancellation.Token);
            if (_call.InTransaction)
                await _session.BeginTransactionAsync(_cancellation.Token);
            foreach (var statement in _call.Statements)
            {
                _cancellation.Token.ThrowIfCancellationRequested();
                await _session.StartStatementAsync(statement, _cancellation.Token);
                _hasSentStatement = true;
                await ExecuteStatementAsync(statement);
                _completedStatements++;
                if (await _session.CompleteStatementAsync(_cancellation.Token) is not { } skipped)
                    continue;
                await Console.Error.WriteLineAsync(skipped);
                if (HasOneAction || SqlStatementAnalyzer.AreMaintenance(_call.Statements.Select(each => each.Text)))
                    return RemoteClientConnector.ExitFailure + (int)RemainingChanges.None;
            }

            if (_call.IsDryRun)
                return await RollBackDryRunAsync();
            (_isCommitting, _isReading) = (true, false);
            // A function can have effects even in a read-only transaction, and only a rollback discards them.
            if (_call.IsReadOnly)
                await _session.ExecuteAsync("ROLLBACK", CancellationToken.None);
            else if (_call.InTransaction)
                // Do not cancel a MySQL commit: it may succeed even though the server reports it as interrupted.
                await _session.CommitAsync(_call.IsPostgres ? _cancellation.Token : CancellationToken.None);
            return RemoteClientConnector.ExitSuccess;
        }
        catch (DbException error)
            when (_call is { IsReadOnly: true, IsDryRun: false } && !_hasSentStatement && _session.IsTransactionUnsupported(error))
        {
            return await PrintErrorAsync(
                "the connection pooler does not allow transactions, so the step cannot be limited to reading; connect to the database "
                + "directly, or through a pool in transaction or session mode", RemoteClientConnector.ExitNotSent);
        }
        catch (Exception error) when (error is DbException or TimeoutException or OperationCanceledException or InvalidOperationException)
        {
            return await PrintFailureAsync(error);
        }
    }

    private async Task ExecuteStatementAsync(SqlStatement statement)
    {
        var hasRows = false;
        _isReading = false;
        await using (var command = _session.CreateCommand(statement))
        {
            await using var reader = await command.ExecuteReaderAsync(_cancellation.Token);
            _isReading = true;
            do
            {
                if (reader.FieldCount == 0)
                    continue;
                hasRows = true;
                await PrintResultSetAsync(reader);
            }
            while (await reader.NextResultAsync(_cancellation.Token));
            if (reader.RecordsAffected >= 0)
                // In a dry run the row count goes to standard output, because it is the result that the next dry run is compared with.
                await (_call.IsDryRun ? Console.Out : Console.Error).WriteLineAsync($"{reader.RecordsAffected} rows changed");
        }

        if (hasRows)
            await _session.PrintWarningsAsync();
    }

    /// <summary>Finishes a dry run by raising any errors that a <c>COMMIT</c> would raise and then rolling back.</summary>
    private async Task<int> RollBackDryRunAsync()
    {
        _isReading = false;
        await _session.CheckDeferredConstraintsAsync(_cancellation.Token);
        return await _session.TryRollBackDryRunAsync() ? RemoteClientConnector.ExitSuccess
            : await PrintErrorAsync(
                "a statement ended the transaction, or used a table that does not support transactions; changes that were already committed remain "
                + "in effect", RemoteClientConnector.ExitFailure);
    }

    /// <summary>Prints a result set. A formatting error is reported but does not fail the statement.</summary>
    private async Task PrintResultSetAsync(DbDataReader reader)
    {
        try
        {
            await SqlRowPrinter.PrintRowsAsync(_session, reader, Console.Out, _call.AsJson, _cancellation.Token);
        }
        catch (Exception error) when (error is not (DbException or OperationCanceledException))
        {
            await Console.Error.WriteLineAsync($"the remaining rows cannot be shown: {error.Message}");
        }
    }

    /// <summary>Prints the error and what the server has confirmed about the statements, and returns the exit code.</summary>
    private async Task<int> PrintFailureAsync(Exception error)
    {
        if (!_hasSentStatement)
            return await PrintErrorAsync(error is OperationCanceledException
                ? "no statement was started"
                : error.Message, RemoteClientConnector.ExitNotSent);
        var wasCanceled = error is OperationCanceledException;
        var cause = wasCanceled ? error.InnerException ?? error : error;
        // A client-side error raised before anything was sent leaves the connection open.
        var wasSent = _isReading || !_session.IsOpen;
        if (!_session.IsServerError(cause) && wasSent)
            return await PrintErrorAsync(
                $"{cause.Message}; no response to {(_isCommitting ? EndStatement : $"statement {_completedStatements + 1}")} was received",
                RemoteClientConnector.ExitNoResponse);
        var details = _session.GetErrorDetails(cause, _call.Statements[Math.Min(_completedStatements, _call.Statements.Length - 1)]).ToList();
        var message = DescribeError(cause);
        var wasInterrupted = wasCanceled || (_session.IsTimeout(cause) && _cancellation.IsTimedOut);
        // If the client was stopped, print the summary last, because the last line becomes the step's detail. Otherwise print the error
        // first, as the native database clients do.
        // MySQL can report an error for a commit that has succeeded.
        var rollback = _isCommitting && !_call.IsPostgres ? null : await _session.RollBackAsync(_session.FindServerError(cause));
        if (rollback?.Advice is { } advice)
            details.Add(advice);
        var summary = (message + DescribeRollback(rollback)).ReplaceLineEndings(" ");
        // The server can end a session after it has committed the statement.
        var isUnchanged = rollback is { IsComplete: true } && (_session.IsOpen || (_call.InTransaction && !_isCommitting));
        var changes = isUnchanged ? RemainingChanges.None : RemainingChanges.Some;
        // A read or dry run has no rollback to decide on.
        if (_call.IsReadOnly || _call.IsDryRun)
            changes = RemainingChanges.NotReported;
        if (wasInterrupted)
            return await PrintErrorAsync([.. details, summary], RemoteClientConnector.ExitAborted + (int)changes);
        return await PrintErrorAsync([summary, .. details], RemoteClientConnector.ExitFailure + (int)changes);
    }

    private string DescribeError(Exception cause)
    {
        if (cause is not OperationCanceledException)
            return _session.GetErrorMessage(cause);
        if (_isCommitting)
            return "COMMIT was not sent";
        return $"statement {_completedStatements + 1} was not started";
    }

    private string DescribeRollback(SqlRollbackResult? rollback) => (_call.InTransaction, rollback?.IsComplete, _completedStatements) switch
    {
        (true, null, _) => "; could not confirm that the transaction was rolled back",
        (true, false, _) => "; earlier auto-committed changes remain in effect",
        (false, _, 0) => "",
        (_, true, _) => "; nothing was changed",
        (_, _, 1) => "; the previous statement remains committed",
        _ => $"; the previous {_completedStatements} statements remain committed",
    };

    private static Task<int> PrintErrorAsync(string message, int exitCode) => PrintErrorAsync([message.ReplaceLineEndings(" ")], exitCode);

    private static async Task<int> PrintErrorAsync(IEnumerable<string> lines, int exitCode)
    {
        foreach (var line in lines)
            await Console.Error.WriteLineAsync(line);
        return exitCode;
    }
}
