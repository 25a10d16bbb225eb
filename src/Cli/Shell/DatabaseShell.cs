using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Interprets SQL and backslash commands. A transaction is sent whole, once it has been typed to its end.</summary>
internal sealed class DatabaseShell(ShellSettings settings, SqlEngine engine) : ShellTarget(settings)
{
    private readonly SqlSessionSettings _session = new(engine);
    private readonly QueuedConnection _connection = new(engine);
    private readonly SqlLineRewriter _client = new(engine);
    private bool _isExpanded;

    internal override bool StopsOnError => _client.StopsOnError;

    internal override string FormatPrompt(ChangeQueue queue, string queueStatus) => $"{Settings.Target}{queueStatus}=> ";

    internal override bool IsComplete(string text) =>
        SqlInputReader.GetState(_client.AddImplicitBegin(text), engine) is not (SqlInputState.Incomplete or SqlInputState.InTransaction);

    internal override string Prepare(string text) => _session.Apply(text);

    internal override async Task<LineResult> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (_client.TrySet(text))
            return LineResult.Ok;
        if (SqlImportCommand.Parse(text) is { } import)
            return await ImportAsync(call, import, queue);
        if (SqlExportCommand.Parse(text) is { } export)
            return await ExportAsync(call, export, queue);
        text = _client.SettleTransaction(_client.AddImplicitBegin(_client.FillVariables(text)));
        if (TryHandleLocally(call, text))
            return LineResult.Ok;
        Runner.IsExpanded = _isExpanded || SqlBackslashTranslator.IsExpanded(text);
        var needsConnection = _connection.IsNeededBy(text, queue);
        if (!needsConnection && _session.TryAdd(text))
        {
            _connection.Remember(text);
            return LineResult.Ok;
        }
        if (needsConnection || queue.Items.Count > 0 || !SqlInputReader.IsQuery(text, engine))
            return await EnqueueAsync(call, text, queue);
        var result = await Runner.ReadAsync(call, CreateEntry(text, needsConnection: false));
        RememberSettings(text);
        return result;
    }

    internal override async Task<LineResult> EnqueueAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        var needsConnection = _connection.IsNeededBy(text, queue);
        var wasJoined = QueuedSql.ShareConnection(queue.Items);
        foreach (var statement in engine.Prompt.SplitIntoSteps(text))
        {
            var entry = CreateEntry(statement, needsConnection);
            if (wasJoined || needsConnection)
                _connection.CheckJoined([.. queue.Items, entry]);
            await queue.AddAsync(call, entry);
        }
        if (needsConnection && !wasJoined)
            call.Printer.PrintStatus("the queue now shares one connection, and runs as one transaction");
        RememberSettings(text);
        _connection.Forget(text, _session);
        return LineResult.Ok;
    }

    private async Task<LineResult> ImportAsync(ApiCommandContext call, SqlImportCommand import, ChangeQueue queue)
    {
        var request = CreateCopyRequest(import.Sql, queue);
        if (import.File is null)
            throw new CliFailureException(@"the rows cannot be typed. Save them to a file, and use \copy ... FROM 'FILE'.");

        await using var file = await import.OpenAsync(call, call.Context);
        return new(await Runner.ImportAsync(call, file, request));
    }

    private async Task<LineResult> ExportAsync(ApiCommandContext call, SqlExportCommand export, ChangeQueue queue) =>
        new(await Runner.ExportAsync(call, export, CreateCopyRequest(export.Sql, queue)));

    private CommandOfHandRequest CreateCopyRequest(string sql, ChangeQueue queue)
    {
        if (queue.Items.Count > 0)
            throw CliFailureException.WithCode(ApiError.StateNotKept, @"\copy would not see the queued changes. Use :submit first.");

        return new() { Database = Settings.Target, Command = SqlScript.JoinTexts([.. _session.Statements, sql]), Timeout = Settings.Timeout };
    }

    private QueuedChange CreateEntry(string text, bool needsConnection)
    {
        var statements = SqlScript.Parse(new() { Argv = [SqlClientCommands.Translate(text, engine) ?? text] }, engine, out _);
        return new(text.ReplaceLineEndings(" "), new() { Database = Settings.Target, Command = Prepare(text), Timeout = Settings.Timeout })
        {
            // Invalid text stays whole, so that the server explains its problem.
            Sql = new(_session.Statements, [.. statements.Select(statement => statement.Text).DefaultIfEmpty(text)], engine)
            {
                NeedsConnection = needsConnection,
                IsAtomic = !_client.SurvivesErrors && SqlStatementAnalyzer.Classify(text, engine).Contains(SqlStatementKind.Begin),
            },
        };
    }

    private void RememberSettings(string text)
    {
        foreach (var statement in SqlScript.SplitText(text, engine).Where(_connection.IsRepeatable).Where(_session.TryAdd))
            _connection.Remember(statement);
    }

    private void DiscardTransaction(ApiCommandContext call, string text)
    {
        if (SqlStatementAnalyzer.Classify(text, engine).Any(kind => kind is SqlStatementKind.Immediate or SqlStatementKind.Compound))
            throw CliFailureException.WithCode(ApiError.StateNotKept, "the server would not have rolled back all of this transaction. Nothing was sent.");
        _connection.Forget(text, _session);
        call.Printer.PrintStatus("the transaction was discarded; nothing was sent");
    }

    private void RefuseOtherDatabase(string name)
    {
        if (name != Settings.Target)
            throw new CliFailureException($"this shell stays in {Settings.Target}. For another database: {CliExecutable.Name} shell {ShellQuoting.Quote(name)}");
    }

    private bool TryHandleLocally(ApiCommandContext call, string text)
    {
        var state = SqlInputReader.GetState(text, engine);
        if (text == @"\?")
            call.Printer.WriteLines(SqlBackslashTranslator.Help);
        else if (SqlBackslashTranslator.ReadExpanded(text, _isExpanded) is { } isExpanded)
            _isExpanded = isExpanded;
        else if (text.TrimEnd(';').Split(' ') is [@"\c" or @"\connect", var name])
            RefuseOtherDatabase(name);
        else if (SqlStatementAnalyzer.ListWords(text, engine) is ["commit" or "rollback", ";"])
            call.Printer.PrintStatus("no transaction is in progress. Queued statements run with :submit, and :drop removes them");
        else if (text.StartsWith('\\') && SqlClientCommands.Translate(text, engine)?.Trim() is "")
            call.Printer.PrintStatus("this setting has no effect here; to time a query, use EXPLAIN ANALYZE");
        else if (state == SqlInputState.RolledBack)
            DiscardTransaction(call, text);
        else
            return state == SqlInputState.Empty;
        return true;
    }
}
