using System.Data;
using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Connectors;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Connector;

/// <summary>
/// Translates between a <c>connector: sql</c> step and the <see cref="SqlExecutor"/>. Rows go to standard output, counts and errors to standard
/// error, and the outcome becomes the exit code.
/// </summary>
internal sealed class SqlConnectorProgram(SqlStepRequest call, StepCancellationMonitor cancellation, SqlSession session) : ISqlCaller
{
    private readonly SqlExecutor _executor = new(session, call.Statements);
    private readonly StatementSender _sender = new(CommandBehavior.Default);
    private bool _isEnding;

    private bool IsCommitting => _isEnding && !call.IsDryRun;

    private string EndStatement => call.IsReadOnly ? "ROLLBACK" : "COMMIT";

    public bool HasOneAction =>
        call.Statements.SelectMany(s => SqlStatementAnalyzer.Classify(s.Text, call.Engine)).Count(k => k != SqlStatementKind.NoEffect) == 1;

    internal static async Task<int> RunAsync(SqlStepRequest call, StepCancellationMonitor cancellation)
    {
        try
        {
            await using var session = DatabaseDrivers.For(call.Engine).CreateSession(call);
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
            await session.OpenAsync(cancellation.RemainingTime, cancellation.Token);
            await session.PrintRowSecurityWarningAsync(cancellation.Token);
            if (call.InTransaction)
                await session.BeginTransactionAsync(cancellation.Token);
            if (await _executor.RunAsync(this, cancellation.Token) is { } skipped)
                return await PrintErrorAsync(skipped, RemoteClientConnector.ExitFailure + (int)RemainingChanges.None);
            return await EndAsync();
        }
        catch (DbException error)
            when (call is { IsReadOnly: true, IsDryRun: false } && !_executor.HasSentStatement && session.IsTransactionUnsupported(error))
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

    async Task ISqlCaller.RunAsync(int index, CancellationToken cancellationToken)
    {
        var hasRows = false;
        await using (var command = session.CreateCommand(call.Statements[index]))
        {
            var changed = await _sender.SendAsync(command, PrintAsync, cancellationToken);
            // In a dry run the row count goes to standard output, because it is the result that the next dry run is compared with.
            if (changed >= 0)
                await (call.IsDryRun ? Console.Out : Console.Error).WriteLineAsync($"{changed} rows changed");
        }

        if (hasRows)
            await session.PrintWarningsAsync();

        async Task<bool> PrintAsync(DbDataReader reader)
        {
            hasRows = true;
            await PrintResultSetAsync(reader);
            return true;
        }
    }

    Task ISqlCaller.WarnAsync(string skipped) => Console.Error.WriteLineAsync(skipped);

    private async Task<int> EndAsync()
    {
        _isEnding = true;
        if (call.IsDryRun)
            return await RollBackDryRunAsync();
        // A function can have effects even in a read-only transaction, and only a rollback discards them.
        if (call.IsReadOnly)
            await session.ExecuteAsync("ROLLBACK", CancellationToken.None);
        // A server that is unreliable here may report a successful commit as interrupted.
        else if (call.InTransaction)
            await _executor.CommitAsync(session.ReportsCommitReliably ? cancellation.Token : CancellationToken.None);
        return RemoteClientConnector.ExitSuccess;
    }

    /// <summary>Finishes a dry run by raising any errors that a <c>COMMIT</c> would raise and then rolling back.</summary>
    private async Task<int> RollBackDryRunAsync()
    {
        await session.CheckDeferredConstraintsAsync(cancellation.Token);
        return await session.TryRollBackDryRunAsync() ? RemoteClientConnector.ExitSuccess
            : await PrintErrorAsync(
                "a statement ended the transaction, or used a table that does not support transactions; changes that were already committed remain "
                + "in effect", RemoteClientConnector.ExitFailure);
    }

    /// <summary>Prints a result set. A formatting error is reported but does not fail the statement.</summary>
    private async Task PrintResultSetAsync(DbDataReader reader)
    {
        try
        {
            await SqlRowPrinter.PrintRowsAsync(session, reader, Console.Out, call.AsJson, cancellation.Token);
        }
        catch (Exception error) when (error is not (DbException or OperationCanceledException))
        {
            await Console.Error.WriteLineAsync($"the remaining rows cannot be shown: {error.Message}");
        }
    }

    /// <summary>Prints the error and what the server has confirmed about the statements, and returns the exit code.</summary>
    private async Task<int> PrintFailureAsync(Exception error)
    {
        if (!_executor.HasSentStatement)
            return await PrintErrorAsync(error is OperationCanceledException
                ? "no statement was started"
                : error.Message, RemoteClientConnector.ExitNotSent);
        var wasCanceled = error is OperationCanceledException;
        var cause = wasCanceled ? error.InnerException ?? error : error;
        // A client-side error raised before anything was sent leaves the connection open.
        var wasSent = (_sender.HasResponse && !_isEnding) || !session.IsOpen;
        if (!session.IsServerError(cause) && wasSent)
            return await PrintErrorAsync(
                $"{cause.Message}; no response to {(IsCommitting ? EndStatement : $"statement {_executor.CompletedStatements + 1}")} was received",
                RemoteClientConnector.ExitNoResponse);
        var details = session.GetErrorDetails(cause, call.Statements[Math.Min(_executor.CompletedStatements, call.Statements.Length - 1)]).ToList();
        var message = DescribeError(cause);
        var wasInterrupted = wasCanceled || (session.IsTimeout(cause) && cancellation.IsTimedOut);
        // If the client was stopped, print the summary last, because the last line becomes the step's detail. Otherwise print the error
        // first, as the native database clients do.
        var rollback = await _executor.RollBackAsync(cause);
        if (rollback?.Advice is { } advice)
            details.Add(advice);
        var summary = (message + DescribeRollback(rollback)).ReplaceLineEndings(" ");
        // The server can end a session after it has committed the statement.
        var isUnchanged = rollback is { IsComplete: true } && (session.IsOpen || (call.InTransaction && !IsCommitting));
        var changes = isUnchanged ? RemainingChanges.None : RemainingChanges.Some;
        // A read or dry run has no rollback to decide on.
        if (call.IsReadOnly || call.IsDryRun)
            changes = RemainingChanges.NotReported;
        if (wasInterrupted)
            return await PrintErrorAsync([.. details, summary], RemoteClientConnector.ExitAborted + (int)changes);
        return await PrintErrorAsync([summary, .. details], RemoteClientConnector.ExitFailure + (int)changes);
    }

    private string DescribeError(Exception cause)
    {
        if (cause is not OperationCanceledException)
            return session.GetErrorMessage(cause);
        if (IsCommitting)
            return "COMMIT was not sent";
        return $"statement {_executor.CompletedStatements + 1} was not started";
    }

    private string DescribeRollback(SqlRollbackResult? rollback) => (call.InTransaction, rollback?.IsComplete, _executor.CompletedStatements) switch
    {
        (true, null, _) => "; could not confirm that the transaction was rolled back",
        (true, false, _) => "; earlier auto-committed changes remain in effect",
        (false, _, 0) => "",
        (_, true, _) => "; nothing was changed",
        (_, _, 1) => "; the previous statement remains committed",
        _ => $"; the previous {_executor.CompletedStatements} statements remain committed",
    };

    private static Task<int> PrintErrorAsync(string message, int exitCode) => PrintErrorAsync([message.ReplaceLineEndings(" ")], exitCode);

    private static async Task<int> PrintErrorAsync(IEnumerable<string> lines, int exitCode)
    {
        foreach (var line in lines)
            await Console.Error.WriteLineAsync(line);
        return exitCode;
    }
}
