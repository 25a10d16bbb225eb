namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Formats the rows of a query exactly as psql does.</summary>
internal static class PsqlTableFormatter
{
    internal static string Format(ResultTable table, PsqlFormat format)
    {
        string[] names = [.. table.Columns.Select(column => column.Name)];
        var rows = table.Rows.ConvertAll(row => row.Select((value, column) => FormatValue(value, table.Columns[column].Type, format)).ToArray());
        var footer = format is { HasFooter: true, HasOnlyTuples: false } ? FormatFooter(rows.Count) : null;
        if (format.Name == "csv")
            return FormatCsv(names, rows, format);
        if (format.Name == "unaligned")
            return FormatUnaligned(names, rows, format, footer);

        var aligned = new PsqlAlignedTable(names, rows, format.HasOnlyTuples);
        if (format.IsExpanded && rows.Count > 0)
            return aligned.FormatRecords() + "\n";
        var body = format.IsExpanded ? "" : aligned.FormatRows([.. table.Columns.Select(column => column.Type == "number")]);
        return footer is null ? body + "\n" : $"{body}{footer}\n\n";
    }

    private static string FormatFooter(int count) => count == 1 ? "(1 row)" : FormattableString.Invariant($"({count} rows)");

    private static string FormatValue(string? value, string type, PsqlFormat format)
    {
        if (value is null)
            return format.Null;
        return type == "boolean" ? value[..1] : value;
    }

    private static string FormatUnaligned(string[] names, List<string[]> rows, PsqlFormat format, string? footer)
    {
        List<string> records = [];
        if (format.IsExpanded)
        {
            var blocks = rows.Select(row => names.Zip(row, (name, value) => name + format.FieldSeparator + value));
            records.AddRange(blocks.SelectMany(block => block.Prepend("")).Skip(1));
        }
        else
        {
            var lines = format.HasOnlyTuples ? rows : rows.Prepend(names);
            records.AddRange(lines.Select(row => string.Join(format.FieldSeparator, row)));
            if (footer is not null)
                records.Add(footer);
        }

        var end = format.RecordSeparator == "\0" ? "\0" : "\n";
        return records.Count == 0 ? "" : string.Join(format.RecordSeparator, records) + end;
    }

    private static string FormatCsv(string[] names, List<string[]> rows, PsqlFormat format)
    {
        var lines = format.HasOnlyTuples ? rows : rows.Prepend(names);
        if (format.IsExpanded)
            lines = rows.SelectMany(row => names.Zip(row, (name, value) => new[] { name, value }));
        return string.Concat(lines.Select(line => string.Join(format.CsvSeparator, line.Select(Quote)) + "\n"));

        string Quote(string value)
        {
            var needsQuotes = value == @"\." || format.CsvSeparator is @"\" or "." || value.AsSpan().ContainsAny("\"\r\n" + format.CsvSeparator);
            return needsQuotes ? $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : value;
        }
    }
}
