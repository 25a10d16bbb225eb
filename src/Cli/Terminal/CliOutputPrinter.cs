using Spectre.Console;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>A table column: its heading and a function that returns the cell text for a row.</summary>
internal sealed record JsonTableColumn(string Heading, Func<JsonElement, string> GetCellText)
{
    internal JsonTableColumn(string heading, string path)
        : this(heading, row => row.GetText(path))
    {
    }
}

/// <summary>Prints command results as JSON (<c>-o json</c>), or as tables and text.</summary>
internal sealed class CliOutputPrinter(CliContext context, bool isJson)
{
    private static readonly JsonWriterOptions Indented = new() { Indented = true };

    /// <summary>Whether results are printed as JSON.</summary>
    internal bool IsJson { get; } = isJson;

    /// <summary>A Spectre console that writes to standard output.</summary>
    internal IAnsiConsole Console { get; } = CreateConsole(context);

    /// <summary>Prints a JSON document. Non-ASCII characters are escaped, which is safe for terminals and equivalent for parsers.</summary>
    internal void PrintJson(JsonElement document, bool indented = true)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, indented ? Indented : default)) document.WriteTo(writer);
        context.Out.WriteLine(Encoding.UTF8.GetString(buffer.ToArray()));
    }

    /// <summary>Prints a line to standard output with control characters escaped.</summary>
    internal void PrintLine(string text) => context.Out.WriteLine(TerminalTextEscaper.EscapeLine(text));

    /// <summary>Prints a status message to standard error, separate from the command's results.</summary>
    internal void PrintStatus(string text) => context.Error.WriteLine(TerminalTextEscaper.EscapeLine(text));

    /// <summary>Prints a table, or the given message to standard error if there are no rows.</summary>
    internal void PrintTable(IEnumerable<JsonElement> rows, string emptyMessage, params JsonTableColumn[] columns)
    {
        var table = new Table().Border(TableBorder.None).Collapse();
        foreach (var column in columns)
            table.AddColumn(new TableColumn(new Text(column.Heading, new Style(decoration: Decoration.Bold))).PadRight(2));
        foreach (var row in rows)
            table.AddRow(columns.Select(c => new Text(TerminalTextEscaper.EscapeLine(c.GetCellText(row)))));
        if (table.Rows.Count == 0)
            PrintStatus(emptyMessage);
        else
            Console.Write(table);
    }

    /// <summary>Prints a page from an API list as JSON or as a table, and returns the success exit code.</summary>
    internal int PrintPage(JsonElement page, string emptyMessage, params JsonTableColumn[] columns)
    {
        if (!TryPrintJson(page)) PrintTable(page.GetItems("items"), emptyMessage, columns);
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or calls <paramref name="printText"/> for text output. Returns the success exit code.</summary>
    internal int PrintResponse(JsonElement response, Action printText)
    {
        if (!TryPrintJson(response)) printText();
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or the given line for text output. Returns the success exit code.</summary>
    internal int PrintResponse(JsonElement response, string line) => PrintResponse(response, () => PrintLine(line));

    /// <summary>Prints the response and returns true if JSON output was requested. Otherwise, prints nothing and returns false.</summary>
    internal bool TryPrintJson(JsonElement response)
    {
        if (IsJson) PrintJson(response);
        return IsJson;
    }

    /// <summary>Prints text without indentation, so that the output can be saved as a file.</summary>
    internal void WriteLines(string text)
    {
        foreach (var line in text.TrimEnd('\n').Split('\n')) PrintLine(line.TrimEnd('\r'));
    }

    /// <summary>Prints multiline text, indented and with control characters escaped.</summary>
    internal void PrintIndented(string text)
    {
        foreach (var line in text.TrimEnd('\n').Split('\n')) PrintLine("    " + line.TrimEnd('\r'));
    }

    /// <summary>Prints aligned name-value pairs, one per line, skipping empty values.</summary>
    internal void PrintFields(params (string Name, string Value)[] fields)
    {
        var width = fields.Max(f => f.Name.Length);
        foreach (var (name, value) in fields.Where(f => f.Value.Length > 0)) PrintLine($"{name.PadRight(width)}  {value}");
    }

    private static IAnsiConsole CreateConsole(CliContext context)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = context.IsTerminal ? AnsiSupport.Detect : AnsiSupport.No,
            ColorSystem = context.IsTerminal && context.GetVariable("NO_COLOR") is null ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(context.Out),
        });
        console.Profile.Width = context.Width;
        console.Profile.Height = Math.Max(context.Height, 1);
        return console;
    }
}
