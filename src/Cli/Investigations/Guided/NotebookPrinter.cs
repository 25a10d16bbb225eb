using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Terminal;
using Spectre.Console;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>Prints the text, blocks and previews of a notebook.</summary>
internal sealed class NotebookPrinter(ApiCommandContext call, NotebookClient client)
{
    private const string Help = """
          r         Run the block
          e         Edit the command
          s         Skip the block
          v         Change the block's placeholder values
          t         Change the target
          o         Set the block's user, timeout and rollback
          p         Propose a policy entry that allows the block
          l         List all blocks
          g NUMBER  Go to a block
          state     Show the variables and working directory set by earlier blocks
          reset     Discard those variables and the working directory
          q         Quit; you can resume later
        """;

    internal void PrintHelp() => call.Printer.WriteLines(Help);

    /// <summary>Prints the text between a block and the one before it. A number after the last block selects the closing text.</summary>
    internal void PrintTextBefore(int number)
    {
        var previous = 0L;
        foreach (var cell in client.Notebook.GetItems("cells"))
        {
            if (cell.GetInt64OrNull("block.number") is { } current)
            {
                previous = current;
                continue;
            }

            if (previous != number - 1) continue;
            call.Printer.PrintLine("");
            foreach (var line in cell.GetText("text").Split('\n'))
            {
                if (line.StartsWith('#')) PrintStyled(line, new(decoration: Decoration.Bold));
                else call.Printer.PrintLine(ExpandTabs(line));
            }
        }
    }

    /// <summary>Prints a block as the document shows it, with its notes.</summary>
    internal void PrintBlock(JsonElement block)
    {
        var state = block.GetText("state") is var name and not "pending" ? $" ({name})" : "";
        call.Printer.PrintLine("");
        PrintStyled($"--- Block {block.GetText("number")} of {client.Blocks.Count()}, {block.GetText("shell")}{state} ---", new(Color.Teal));
        var source = client.Notebook.GetItems("cells").First(c => c.GetText("block.id") == block.GetText("id"));
        call.Printer.PrintIndented(ExpandTabs(source.GetText("text")));
        foreach (var note in block.GetItems("notes")) PrintStyled($"Note: {note.GetString()}", new(Color.Olive));
    }

    /// <summary>Prints what would run and where. The command is left out if it is the same as the text that was just printed.</summary>
    internal void PrintCommand(JsonElement block, BlockOverrides overrides, bool isAfterSource)
    {
        var command = overrides.Command ?? block.GetText("command");
        if (!isAfterSource || command != client.Notebook.GetItems("cells").First(c => c.GetText("block.id") == block.GetText("id")).GetText("text"))
        {
            call.Printer.PrintLine("Command to run:");
            call.Printer.PrintIndented(ExpandTabs(command));
        }

        if (overrides.NoRollback is null && (overrides.Rollback ?? block.GetText("rollback")) is { Length: > 0 } rollback)
        {
            call.Printer.PrintLine("Rollback:");
            call.Printer.PrintIndented(ExpandTabs(rollback));
        }

        var (hosts, cluster) = client.GetTarget(block, overrides);
        var user = (overrides.Become ?? block.GetText("become")) is { Length: > 0 } become ? $", as {become}" : "";
        call.Printer.PrintLine($"Target: {(hosts.Count > 0 ? string.Join(' ', hosts) : cluster.Length > 0 ? $"cluster {cluster}" : "worker sandbox")}{user}");
    }

    internal void PrintPreview(JsonElement preview)
    {
        var step = preview.GetItems("steps").FirstOrDefault();
        if (preview.GetItems("problems").FirstOrDefault() is { ValueKind: JsonValueKind.Object } problem)
        {
            if (problem.GetText("code") == "rollback_required") call.Printer.PrintLine("Policy: the block makes changes, so it needs a rollback.");
            else if (RefusalFormatter.HasUnlistedProgram(problem))
                PrintProblem($"Cannot run: {RefusalFormatter.RemoveAdvice(problem.GetText("detail"))}\nTo propose a policy entry that allows it, enter p.");
            else PrintProblem($"Cannot run: {problem.GetText("detail")}");
            return;
        }

        call.Printer.PrintLine(step.GetText("gate.quorum") is { Length: > 0 } quorum && !step.IsTrue("gate.automatic")
            ? $"Policy: requires approval ({quorum})."
            : "Policy: no approval required.");
        foreach (var warning in preview.GetItems("warnings")) PrintStyled($"Warning: {warning.GetString()}", new(Color.Olive));
    }

    internal void PrintProblem(string text)
    {
        foreach (var line in text.Split('\n')) PrintStyled(line, new(Color.Maroon));
    }

    internal void PrintList() => call.Printer.PrintTable(
        client.Blocks, "the document has no command blocks", new("BLOCK", "number"), new("STATE", "state"), new("HEADING", "heading"),
        new("COMMAND", b => b.GetText("command").Split('\n') is [var first, _, ..] ? first + " ..." : b.GetText("command")));

    internal void PrintShellState() => call.Printer.PrintIndented(
        string.Join('\n', client.Notebook.GetItems("shell_state").Select(l => l.GetString()).DefaultIfEmpty("No block has set a variable or changed the directory.")));

    internal string FormatProgress() => string.Join(", ", client.Blocks.GroupBy(b => b.GetText("state")).OrderByDescending(g => g.Key, StringComparer.Ordinal)
        .Select(g => $"{g.Count()} {g.Key}"));

    private static string ExpandTabs(string text) => text.Replace("\t", "    ", StringComparison.Ordinal);

    private void PrintStyled(string line, Style style)
    {
        if (!call.Context.IsTerminal)
        {
            call.Printer.PrintLine(line);
            return;
        }

        call.Printer.Console.Write(new Text(TerminalTextEscaper.EscapeLine(line), style));
        call.Printer.Console.WriteLine();
    }
}
