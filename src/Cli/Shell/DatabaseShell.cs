using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Interprets SQL and backslash commands. A transaction is sent whole, once it has been typed to its end.</summary>
internal sealed class DatabaseShell(ShellSettings settings, bool isPostgres) : ShellTarget(settings)
{
    internal override string FormatPrompt(string queueStatus) => $"{Settings.Target}{queueStatus}=> ";

    internal override bool IsComplete(string text) =>
        SqlInputReader.GetState(text, isPostgres) is not (SqlInputState.Incomplete or SqlInputState.InTransaction);

    internal override QueuedChange CreateChange(string text) =>
        new(text.ReplaceLineEndings(" "), new() { Database = Settings.Target, Command = text, Timeout = Settings.Timeout });

    internal override async Task<int> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (TryHandleLocally(call, text))
            return ExitCodes.Ok;
        if (SqlInputReader.IsQuery(text, isPostgres))
            return await Runner.ReadAsync(call, CreateChange(SqlBackslashTranslator.Translate(text, isPostgres)).Request);
        foreach (var statement in isPostgres ? SqlInputReader.SplitIntoSteps(text) : [text])
            await EnqueueAsync(call, statement, queue);
        return ExitCodes.Ok;
    }

    private bool TryHandleLocally(ApiCommandContext call, string text)
    {
        var state = SqlInputReader.GetState(text, isPostgres);
        if (text == @"\?")
            call.Printer.WriteLines(SqlBackslashTranslator.Help);
        else if (SqlBackslashTranslator.ReadExpanded(text, Runner.IsExpanded) is { } isExpanded)
            Runner.IsExpanded = isExpanded;
        else if (state == SqlInputState.RolledBack)
            call.Printer.PrintStatus("the transaction was discarded; nothing was sent");
        else
            return state == SqlInputState.Empty;
        return true;
    }
}
