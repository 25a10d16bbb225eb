using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Interprets SQL and backslash commands. A transaction is sent whole, once it has been typed to its end.</summary>
internal sealed class DatabaseShell(ShellSettings settings, bool isPostgres) : ShellTarget(settings)
{
    private readonly SqlSessionSettings _session = new(isPostgres);
    private bool _isExpanded;

    internal override string FormatPrompt(string queueStatus) => $"{Settings.Target}{queueStatus}=> ";

    internal override bool IsComplete(string text) =>
        SqlInputReader.GetState(text, isPostgres) is not (SqlInputState.Incomplete or SqlInputState.InTransaction);

    internal override QueuedChange CreateChange(string text) =>
        new(text.ReplaceLineEndings(" "), new() { Database = Settings.Target, Command = _session.Apply(text), Timeout = Settings.Timeout });

    internal override async Task<int> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (TryHandleLocally(call, text))
            return ExitCodes.Ok;
        Runner.IsExpanded = _isExpanded || SqlBackslashTranslator.IsExpanded(text);
        if (SqlInputReader.IsQuery(text, isPostgres))
            return await Runner.ReadAsync(call, CreateChange(text).Request);
        foreach (var statement in isPostgres ? SqlInputReader.SplitIntoSteps(text) : [text])
            await EnqueueAsync(call, statement, queue);
        return ExitCodes.Ok;
    }

    private void RefuseOtherDatabase(string name)
    {
        if (name != Settings.Target)
            throw new CliFailureException($"this shell stays in {Settings.Target}. For another database: {CliExecutable.Name} shell {name}");
    }

    private bool TryHandleLocally(ApiCommandContext call, string text)
    {
        var state = SqlInputReader.GetState(text, isPostgres);
        if (text == @"\?")
            call.Printer.WriteLines(SqlBackslashTranslator.Help);
        else if (SqlBackslashTranslator.ReadExpanded(text, _isExpanded) is { } isExpanded)
            _isExpanded = isExpanded;
        else if (text.TrimEnd(';').Split(' ') is [@"\c" or @"\connect", var name])
            RefuseOtherDatabase(name);
        else if (text.StartsWith('\\') && SqlClientCommands.Translate(text, isPostgres)?.Trim() is "")
            call.Printer.PrintStatus("this setting has no effect here; to time a query, use EXPLAIN ANALYZE");
        else if (state == SqlInputState.RolledBack)
            call.Printer.PrintStatus("the transaction was discarded; nothing was sent");
        else
            return state == SqlInputState.Empty || _session.TryAdd(text);
        return true;
    }
}
