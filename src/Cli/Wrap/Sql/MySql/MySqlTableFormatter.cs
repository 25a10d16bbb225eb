namespace Cavra.Actors.Cli.Wrap.Sql.MySql;

/// <summary>Formats the rows of a query exactly as the mysql client does outside its prompt.</summary>
internal sealed record MySqlTableFormatter
{
    private const string Null = "NULL";

    /// <summary>One level selects tabs instead of a table, and a second one omits their heading.</summary>
    internal int Silence { get; init; }

    internal bool IsTable { get; init; }

    internal bool IsVertical { get; init; }

    internal bool IsRaw { get; init; }

    internal bool HasNames { get; init; } = true;

    internal string Format(ResultTable table)
    {
        if (table.Rows.Count == 0)
            return "";
        if (IsVertical)
            return FormatVertically(table);
        return IsTable || Silence == 0 ? FormatBox(table) : FormatTabs(table);
    }

    private static string ToVisibleText(string? value) => value?.Replace('\0', ' ') ?? Null;

    private static int CountBytes(string? text) => Encoding.UTF8.GetByteCount(text ?? "");

    private string FormatTabs(ResultTable table)
    {
        var lines = table.Rows.Select(row => row.Select(Escape));
        if (HasNames && Silence < 2)
            lines = lines.Prepend(table.Columns.Select(column => column.Name));
        return string.Concat(lines.Select(line => string.Join('\t', line) + "\n"));
    }

    private string Escape(string? value)
    {
        if (value is null || IsRaw)
            return value ?? Null;
        return new StringBuilder(value).Replace(@"\", @"\\").Replace("\0", @"\0").Replace("\t", @"\t").Replace("\n", @"\n").ToString();
    }

    private string FormatVertically(ResultTable table)
    {
        var width = table.Columns.Max(column => CountBytes(column.Name));
        var text = new StringBuilder();
        foreach (var (index, row) in table.Rows.Index())
        {
            text.Append(CultureInfo.InvariantCulture, $"*************************** {index + 1}. row ***************************\n");
            foreach (var (column, value) in table.Columns.Zip(row))
            {
                if (HasNames)
                    text.Append(' ', width - CountBytes(column.Name)).Append(column.Name).Append(": ");
                text.Append(ToVisibleText(value)).Append('\n');
            }
        }

        return text.ToString();
    }

    private string FormatBox(ResultTable table)
    {
        int[] widths = [.. table.Columns.Select((_, column) => MeasureColumn(table, column))];
        var rule = $"+{string.Join('+', widths.Select(width => new string('-', width + 2)))}+\n";
        var text = new StringBuilder(rule);
        if (HasNames)
            text.Append(FormatLine(table.Columns.Select((column, index) => FormatCell(column.Name, widths[index], isNumber: false)))).Append(rule);
        foreach (var row in table.Rows)
            text.Append(FormatLine(row.Select((value, index) => FormatCell(value, widths[index], table.Columns[index].Type == "number"))));
        return text.Append(rule).ToString();

        static string FormatLine(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |\n";
    }

    /// <summary>The client measures a column in bytes, but pads its values by their width on a screen.</summary>
    private int MeasureColumn(ResultTable table, int index)
    {
        var column = table.Columns[index];
        int[] widths = [table.Rows.Max(row => CountBytes(row[index])), HasNames ? CountBytes(column.Name) : 0, column.IsNullable ? Null.Length : 0];
        return widths.Max();
    }

    private static string FormatCell(string? value, int width, bool isNumber)
    {
        var text = ToVisibleText(value);
        var padding = ClientOutput.Pad(width - ClientOutput.Measure(text));
        return isNumber ? padding + text : text + padding;
    }
}
