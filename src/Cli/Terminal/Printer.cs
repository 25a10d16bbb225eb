using Spectre.Console;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>A table column: its heading and a function that returns the cell text for a row.</summary>
internal sealed record Column(string Heading, Func<JsonElement, string> Read)
{
    internal Column(string heading, string path)
        : this(heading, row => row.Text(path))
    {
    }
}

/// <summary>Prints command results as JSON (<c>-o json</c>), or as tables and text.</summary>
internal sealed class Printer(CliContext context, bool json)
{
    private static readonly JsonWriterOptions Indented = new() { Indented = true };

    /// <summary>Whether results are printed as JSON.</summary>
    internal bool Json { get; } = json;

    /// <summary>A Spectre console that writes to standard output.</summary>
    internal IAnsiConsole Console { get; } = CreateConsole(context);

    /// <summary>Prints a JSON document. Non-ASCII characters are escaped, which is safe for terminals and equivalent for parsers.</summary>
    internal void Document(JsonElement document, bool indented = true)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, indented ? Indented : default)) document.WriteTo(writer);
        context.Out.WriteLine(Encoding.UTF8.GetString(buffer.ToArray()));
    }

    /// <summary>Prints a line to standard output with control characters escaped.</summary>
    internal void Line(string text) => context.Out.WriteLine(SafeText.Line(text));

    /// <summary>Prints a status message to standard error, separate from the command's results.</summary>
    internal void Remark(string text) => context.Error.WriteLine(SafeText.Line(text));

    /// <summary>Prints a table, or the given message to standard error if there are no rows.</summary>
    internal void Table(IEnumerable<JsonElement> rows, string whenEmpty, params Column[] columns)
    {
        var table = new Table().Border(TableBorder.None).Collapse();
        foreach (var column in columns)
            table.AddColumn(new TableColumn(new Text(column.Heading, new Style(decoration: Decoration.Bold))).PadRight(2));
        foreach (var row in rows)
            table.AddRow(columns.Select(c => new Text(SafeText.Line(c.Read(row)))));
        if (table.Rows.Count == 0)
            Remark(whenEmpty);
        else
            Console.Write(table);
    }

    /// <summary>Prints a page from an API list as JSON or as a table, and returns the success exit code.</summary>
    internal int Page(JsonElement page, string whenEmpty, params Column[] columns)
    {
        if (!WroteJson(page)) Table(page.Items("items"), whenEmpty, columns);
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or calls <paramref name="print"/> for text output. Returns the success exit code.</summary>
    internal int Answer(JsonElement answer, Action print)
    {
        if (!WroteJson(answer)) print();
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or the given line for text output. Returns the success exit code.</summary>
    internal int Answer(JsonElement answer, string line) => Answer(answer, () => Line(line));

    /// <summary>Prints the response and returns true if JSON output was requested. Otherwise, prints nothing and returns false.</summary>
    internal bool WroteJson(JsonElement answer)
    {
        if (Json) Document(answer);
        return Json;
    }

    /// <summary>Prints text without indentation, so that the output can be saved as a file.</summary>
    internal void WriteLines(string text)
    {
        foreach (var line in text.TrimEnd('\n').Split('\n')) Line(line.TrimEnd('\r'));
    }

    /// <summary>Prints multiline text, indented and with control characters escaped.</summary>
    internal void Block(string text)
    {
        foreach (var line in text.TrimEnd('\n').Split('\n')) Line("    " + line.TrimEnd('\r'));
    }

    /// <summary>Prints aligned name-value pairs, one per line, skipping empty values.</summary>
    internal void Facts(params (string Name, string Value)[] facts)
    {
        var width = facts.Max(f => f.Name.Length);
        foreach (var (name, value) in facts.Where(f => f.Value.Length > 0)) Line($"{name.PadRight(width)}  {value}");
    }

    private static IAnsiConsole CreateConsole(CliContext context)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = context.IsTerminal ? AnsiSupport.Detect : AnsiSupport.No,
            ColorSystem = context.IsTerminal && context.Variable("NO_COLOR") is null ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(context.Out),
        });
        console.Profile.Width = context.Width;
        console.Profile.Height = Math.Max(context.Height, 1);
        return console;
    }
}
