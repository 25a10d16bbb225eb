using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>
/// Runs the statements of a <c>connector: sql</c> step. Rows go to standard output, and counts and errors to standard error. When the step
/// is stopped, the running statement is canceled on the server.
/// </summary>
internal sealed class SqlProgram
{
    private readonly SqlCall _call;
    private readonly StepEnding _ending;
    private readonly SqlSession _session;

    private int _done;
    private bool _isSent;
    private bool _isReading;
    private bool _isCommitting;

    private SqlProgram(SqlCall call, StepEnding ending, SqlSession session) => (_call, _ending, _session) = (call, ending, session);

    internal static async Task<int> Run(SqlCall call, StepEnding ending)
    {
        try
        {
            await using var session = SqlSession.Of(call);
            return await new SqlProgram(call, ending, session).Run();
        }
        catch (Exception error) when (error is ArgumentException or FileNotFoundException or DbException)
        {
            return await Say(error.Message, ClientConnector.NotAsked);
        }
    }

    private async Task<int> Run()
    {
        DbTransaction? transaction = null;
        try
        {
            await _session.Open(_ending.Left, _ending.Asked);
            transaction = _call.InTransaction ? await _session.Begin(_ending.Asked) : null;
            foreach (var statement in _call.Statements)
            {
                _ending.Asked.ThrowIfCancellationRequested();
                _isSent = true;
                await Run(statement, transaction);
                _done++;
            }

            if (_call.IsDry)
                return await TakeBack(transaction!);
            (_isCommitting, _isReading) = (true, false);
            if (transaction is not null)
                // Do not cancel a MySQL commit: it may succeed even though the server reports it as interrupted.
                await transaction.CommitAsync(_call.IsPostgres ? _ending.Asked : CancellationToken.None);
            return ClientConnector.Done;
        }
        catch (DbException error) when (_call is { IsReadOnly: true, IsDry: false } && !_isSent && _session.IsTransactionUnsupported(error))
        {
            await Console.Error.WriteLineAsync("The connection pooler does not allow transactions, so read-only access is not enforced.");
            return await Run(_call with { IsReadOnly = false, InTransaction = false }, _ending);
        }
        catch (Exception error) when (error is DbException or TimeoutException or OperationCanceledException or InvalidOperationException)
        {
            return await Explain(error, transaction);
        }
    }

    private async Task Run(SqlStatement statement, DbTransaction? transaction)
    {
        var hasRows = false;
        _isReading = false;
        await using (var command = _session.Command(statement, transaction))
        {
            await using var reader = await command.ExecuteReaderAsync(_ending.Asked);
            _isReading = true;
            do
            {
                if (reader.FieldCount == 0)
                    continue;
                hasRows = true;
                await Print(reader);
            }
            while (await reader.NextResultAsync(_ending.Asked));
            if (reader.RecordsAffected >= 0)
                // In a dry run the row count goes to standard output, because it is the result that the next dry run is compared with.
                await (_call.IsDry ? Console.Out : Console.Error).WriteLineAsync($"{reader.RecordsAffected} rows changed");
        }

        if (hasRows)
            await _session.SayWarnings(transaction);
    }

    /// <summary>Finishes a dry run by raising any errors that a <c>COMMIT</c> would raise and then rolling back.</summary>
    private async Task<int> TakeBack(DbTransaction transaction)
    {
        _isReading = false;
        await _session.Settle(transaction, _ending.Asked);
        return await _session.TakeBack(transaction, _call.Statements) ? ClientConnector.Done
            : await Say("a statement ended the transaction, or its table does not support transactions; changes that were already committed remain "
                + "in effect", ClientConnector.Refused);
    }

    /// <summary>Prints a result set. A formatting error is reported but does not fail the statement.</summary>
    private async Task Print(DbDataReader reader)
    {
        try
        {
            await RowPrinter.Print(_session, reader, Console.Out, _call.AsJson, _ending.Asked);
        }
        catch (Exception error) when (error is not (DbException or OperationCanceledException))
        {
            await Console.Error.WriteLineAsync($"the remaining rows cannot be shown: {error.Message}");
        }
    }

    /// <summary>Prints the error and what the server has confirmed about the statements, and returns the exit code.</summary>
    private async Task<int> Explain(Exception error, DbTransaction? transaction)
    {
        if (!_isSent)
            return await Say(error is OperationCanceledException ? "no statement was started" : error.Message, ClientConnector.NotAsked);
        var wasStopped = error is OperationCanceledException;
        var cause = wasStopped ? error.InnerException ?? error : error;
        // A client-side error raised before anything was sent leaves the connection open.
        var wasSent = _isReading || !_session.IsOpen;
        if (!_session.IsAnswer(cause) && wasSent)
            return await Say(
                $"{cause.Message}; no response to {(_isCommitting ? "COMMIT" : $"statement {_done + 1}")} was received", ClientConnector.NoAnswer);
        var details = _session.Details(cause, _call.Statements[Math.Min(_done, _call.Statements.Length - 1)]).ToList();
        var what = cause is not OperationCanceledException ? _session.Words(cause)
            : _isCommitting ? "COMMIT was not sent"
            : $"statement {_done + 1} was not started";
        var wasEnded = wasStopped || (_session.IsTimeout(cause) && _ending.IsOver);
        // If the client was stopped, print the summary last, because the last line becomes the step's detail. Otherwise print the error
        // first, as the native database clients do.
        var summary = (what + await Remains(transaction)).ReplaceLineEndings(" ");
        return await Say(wasEnded ? [.. details, summary] : [summary, .. details], wasEnded ? ClientConnector.Ended : ClientConnector.Refused);
    }

    /// <summary>Rolls back the transaction, if there is one, and describes which changes of the earlier statements remain in effect.</summary>
    private async Task<string> Remains(DbTransaction? transaction)
    {
        if (transaction is null)
            return _done == 0 ? "" : $"; {(_done == 1 ? "the previous statement remains" : $"the previous {_done} statements remain")} committed";
        try
        {
            return await _session.Undo(transaction, _call.Statements.Take(_done + 1), _isCommitting) switch
            {
                true => "; nothing was changed",
                false => "; earlier auto-committed changes remain in effect",
                null => "; the transaction was not committed",
            };
        }
        catch (Exception error) when (error is DbException or InvalidOperationException)
        {
            return $"; could not confirm that the transaction was rolled back: {error.Message}";
        }
    }

    private static Task<int> Say(string text, int code) => Say([text.ReplaceLineEndings(" ")], code);

    private static async Task<int> Say(IEnumerable<string> lines, int code)
    {
        foreach (var line in lines)
            await Console.Error.WriteLineAsync(line);
        return code;
    }
}
