using Cavra.Actors.Client;
using Spectre.Console;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Prints command results as JSON (<c>-o json</c>), or as tables and text.</summary>
internal sealed class CliOutputPrinter(CliContext context, bool isJson)
{
    private static readonly JsonWriterOptions Indented = new() { Indented = true };

    /// <summary>Whether results are printed as structured data: JSON, or YAML with <see cref="IsYaml"/>.</summary>
    internal bool IsJson { get; } = isJson;

    internal bool IsYaml { get; init; }

    internal bool IsCsv { get; init; }

    internal PersonNames Names { get; } = new();

    /// <summary>Whether tables show all columns and exact times, even if they do not fit the terminal.</summary>
    internal bool IsWide { get; init; }

    /// <summary>The jq expression to apply to JSON output, or null.</summary>
    internal string? Filter { get; init; }

    /// <summary>A Spectre console that writes to standard output.</summary>
    internal IAnsiConsole Console => field ??= CreateConsole(context);

    /// <summary>The width that output must fit, or null if there is no limit.</summary>
    internal int? MaxWidth => context.HasLimitedWidth && !IsWide ? context.Width : null;

    /// <summary>Prints a JSON document. Non-ASCII characters are escaped, which is safe for terminals and equivalent for parsers.</summary>
    /// <param name="indented">False for one document in a stream of documents.</param>
    internal void PrintJson(ApiModel model, bool indented = true)
    {
        var document = model.Json;
        if (IsYaml)
        {
            if (!indented) context.Out.WriteLine("---");
            foreach (var line in YamlOutputFormatter.FormatLines(document)) context.Out.WriteLine(line);
            return;
        }
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, indented ? Indented : default)) document.WriteTo(writer);
        var json = Encoding.UTF8.GetString(buffer.ToArray());
        if (Filter is null) context.Out.WriteLine(json);
        else if (context.IsTerminal) context.Out.Write(TerminalTextEscaper.EscapeMultiline(JqFilter.Apply(Filter, json)));
        else context.Out.Write(JqFilter.Apply(Filter, json));
    }

    /// <summary>Prints a line to standard output with control characters escaped.</summary>
    internal void PrintLine(string text) => context.Out.WriteLine(TerminalTextEscaper.EscapeLine(text));

    /// <summary>Prints a status message to standard error, separate from the command's results.</summary>
    internal void PrintStatus(string text) => context.Error.WriteLine(TerminalTextEscaper.EscapeLine(text));

    /// <summary>Prints a line in red. That color is only for changes that destroy data.</summary>
    internal void PrintAlert(string text, bool isStatus = false)
    {
        var line = TerminalTextEscaper.EscapeLine(text);
        var hasColor = context.IsTerminal && context.GetVariable("NO_COLOR") is null;
        var writer = isStatus ? context.Error : context.Out;
        writer.WriteLine(hasColor ? $"\e[31m{line}\e[0m" : line);
    }

    /// <summary>Prints a line, cut to the terminal's width.</summary>
    internal void PrintTruncated(string text) =>
        context.Out.WriteLine(TerminalLineWrapper.Truncate(TerminalTextEscaper.EscapeLine(text), MaxWidth ?? int.MaxValue));

    /// <summary>Prints prose after a label, wrapped to the terminal's width. Continuation lines are indented.</summary>
    internal void PrintWrapped(string text, string label = "")
    {
        const int MaxIndent = 16;
        var indent = new string(' ', label.Length <= MaxIndent ? label.Length : 2);
        var (prefix, body) = label.Length <= MaxIndent ? (label, text) : ("", label + text);
        foreach (var line in TerminalLineWrapper.WrapLine(TerminalTextEscaper.EscapeLine(body), (MaxWidth ?? int.MaxValue) - indent.Length))
        {
            PrintLine(prefix + line);
            prefix = indent;
        }
    }

    /// <summary>Formats a person for a table. Redirected and wide output have the exact subject, which scripts and filters need.</summary>
    internal string FormatPerson(string subject) => MaxWidth is null ? subject : Names.Format(subject);

    /// <summary>Formats a timestamp: relative to now on a terminal, and exactly otherwise.</summary>
    internal string FormatTime(DateTimeOffset? time) => FormatTimeText(time.ToLocalTimeText());

    /// <summary>
    /// Prints a table, or the given message to standard error if there are no rows. On a terminal, the table fits the width, and cells
    /// that come from <see cref="ApiTextFormatter.ToLocalTimeText"/> become relative times.
    /// </summary>
    internal void PrintTable<TRow>(IEnumerable<TRow> rows, string emptyMessage, params TableColumn<TRow>[] columns)
    {
        var items = rows.ToList();
        if (items.Count == 0)
        {
            PrintStatus(emptyMessage);
            return;
        }
        var cells = Array.ConvertAll(columns, c => items.Select(row => TerminalTextEscaper.EscapeLine(FormatTimeText(c.GetCellText(row)))).ToArray());
        var layout = new TableLayout(columns, cells, MaxWidth);
        var heading = TerminalTextEscaper.EscapeLine(layout.FormatHeading());
        context.Out.WriteLine(context.IsTerminal && context.GetVariable("NO_COLOR") is null ? $"\e[1m{heading}\e[0m" : heading);
        foreach (var line in Enumerable.Range(0, items.Count).SelectMany(layout.FormatRow)) context.Out.WriteLine(line);
        if (layout.HidesDetails) PrintStatus("Some details are hidden to fit the terminal width. To see them, add -o wide.");
    }

    /// <summary>Prints a page from an API list as JSON or as a table, and returns the success exit code.</summary>
    internal int PrintPage<TRow>(IApiPage<TRow> page, string emptyMessage, params TableColumn<TRow>[] columns)
    {
        if (!TryPrintJson(new ApiValue(page.Json))) PrintTable(page.Items, emptyMessage, columns);
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or calls <paramref name="printText"/> for text output. Returns the success exit code.</summary>
    internal int PrintResponse(ApiModel response, Action printText)
    {
        if (!TryPrintJson(response)) printText();
        return ExitCodes.Ok;
    }

    /// <summary>Prints an API response as JSON, or the given line for text output. Returns the success exit code.</summary>
    internal int PrintResponse(ApiModel response, string line) => PrintResponse(response, () => PrintLine(line));

    /// <summary>Prints the response and returns true if JSON output was requested. Otherwise, prints nothing and returns false.</summary>
    internal bool TryPrintJson(ApiModel response)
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

    /// <summary>Prints aligned name-value pairs, skipping empty values. Long values are wrapped, so do not use it for commands.</summary>
    internal void PrintWrappedFields(params (string Name, string Value)[] fields)
    {
        var shown = Array.FindAll(fields, f => f.Value.Length > 0);
        foreach (var (name, value) in shown) PrintWrapped(value, name.PadRight(shown.Max(f => f.Name.Length) + 2));
    }

    private string FormatTimeText(string text) => MaxWidth is null ? text : RelativeTimeFormatter.FormatLocalTimeText(text, context.Time.GetUtcNow());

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
