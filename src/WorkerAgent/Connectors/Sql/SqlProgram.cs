using System.Data.Common;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>
/// Runs the statements of a step with <c>connector: sql</c>. Rows go to standard output, counts and errors to standard error. When the step is to
/// end, the server is asked to end the statement that runs.
/// </summary>
internal sealed class SqlProgram
{
    private readonly SqlCall _call;
    private readonly StepEnding _ending;
    private readonly SqlSession _session;

    /// <summary>Statements that were carried out.</summary>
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
                // MySQL may have committed what it calls interrupted.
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
                // Of a dry run that is the result, with which the next one is compared.
                await (_call.IsDry ? Console.Out : Console.Error).WriteLineAsync($"{reader.RecordsAffected} rows changed");
        }

        if (hasRows)
            await _session.SayWarnings(transaction);
    }

    /// <summary>The end of a dry run: what would be refused at a COMMIT is refused now, and nothing stays.</summary>
    private async Task<int> TakeBack(DbTransaction transaction)
    {
        _isReading = false;
        await _session.Settle(transaction, _ending.Asked);
        return await _session.TakeBack(transaction, _call.Statements) ? ClientConnector.Done
            : await Say("a statement ended the transaction, or its table does not support transactions; changes that were already committed remain "
                + "in effect", ClientConnector.Refused);
    }

    /// <summary>The statement is carried out, whatever becomes of showing its rows.</summary>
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

    /// <summary>Says what is known of the statements, by the server's own word.</summary>
    private async Task<int> Explain(Exception error, DbTransaction? transaction)
    {
        if (!_isSent)
            return await Say(error is OperationCanceledException ? "no statement was started" : error.Message, ClientConnector.NotAsked);
        var wasStopped = error is OperationCanceledException;
        var cause = wasStopped ? error.InnerException ?? error : error;
        // An error of the client's own, before it sent anything, leaves the connection as it was.
        var wasSent = _isReading || !_session.IsOpen;
        if (!_session.IsAnswer(cause) && wasSent)
            return await Say(
                $"{cause.Message}; no response to {(_isCommitting ? "COMMIT" : $"statement {_done + 1}")} was received", ClientConnector.NoAnswer);
        var details = _session.Details(cause, _call.Statements[Math.Min(_done, _call.Statements.Length - 1)]).ToList();
        var what = cause is not OperationCanceledException ? _session.Words(cause)
            : _isCommitting ? "COMMIT was not sent"
            : $"statement {_done + 1} was not started";
        var wasEnded = wasStopped || (_session.IsTimeout(cause) && _ending.IsOver);
        // The last line of a client that was stopped goes into the step's detail; otherwise the error comes first, as in the databases' own clients.
        var summary = (what + await Remains(transaction)).ReplaceLineEndings(" ");
        return await Say(wasEnded ? [.. details, summary] : [summary, .. details], wasEnded ? ClientConnector.Ended : ClientConnector.Refused);
    }

    /// <summary>What stays of the statements before the one that failed.</summary>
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
