using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Writes one table of a SQL result in the selected format. No value can control the terminal or become a formula.</summary>
internal abstract class SqlTableWriter
{
    /// <summary>Writes the headings.</summary>
    /// <param name="sample">The rows that determine the widths of the columns.</param>
    internal static SqlTableWriter Start(ApiCommandContext call, SqlResultTable table, string?[][] sample, bool isExpanded)
    {
        SqlTableWriter writer = call.Printer switch
        {
            { IsJson: true } => new JsonWriter(call, table.Columns),
            { IsCsv: true } => new CsvWriter(call, table.Columns),
            _ when isExpanded && table.Title.Length == 0 && sample.Length > 0 => new ExpandedWriter(call.Context, table.Columns),
            _ => new AlignedWriter(call, table, sample),
        };
        writer.WriteHeadings();
        return writer;
    }

    /// <summary>Whether a file or program has received other values than the database's.</summary>
    internal virtual bool HasAlteredExport => false;

    internal abstract void WriteRows(string?[][] rows);

    internal virtual void Complete()
    {
    }

    protected virtual void WriteHeadings()
    {
    }

    private static bool IsNumber(SqlResultColumn column, string value) => column.Type == "number" && NumberRegex.IsMatch(value);

    private static BoundedRegex NumberRegex => field ??= new(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?\z", RegexOptions.ExplicitCapture);

    private sealed class AlignedWriter(ApiCommandContext call, SqlResultTable table, string?[][] sample) : SqlTableWriter
    {
        private const int MaxPaddedWidth = 60;

        private readonly int[] _widths =
        [
            .. table.Columns.Select((column, i) =>
                Math.Min(MaxPaddedWidth, sample.Select(row => row[i]).Append(column.Name).Max(value => FormatCell(value).Length))),
        ];

        private long _count;

        internal override void WriteRows(string?[][] rows)
        {
            _count += rows.Length;
            call.Context.Out.Write(string.Concat(rows.Select(FormatRow)));
        }

        internal override void Complete()
        {
            if (table.Title.Length == 0)
                call.Printer.PrintStatus($"({_count} {(_count == 1 ? "row" : "rows")})");
        }

        protected override void WriteHeadings()
        {
            if (table.Title.Length > 0)
                call.Printer.PrintLine(table.Title);
            call.Context.Out.Write(FormatRow(table.Columns.Select(column => column.Name)));
        }

        private static string FormatCell(string? value) => value is null ? "NULL" : TerminalTextEscaper.EscapeLine(value);

        private string FormatRow(IEnumerable<string?> row) =>
            string.Join("  ", row.Select((value, i) => FormatCell(value).PadRight(i == _widths.Length - 1 ? 0 : _widths[i]))) + "\n";
    }

    private sealed class ExpandedWriter(CliContext context, IReadOnlyList<SqlResultColumn> columns) : SqlTableWriter
    {
        private readonly string[] _names = [.. columns.Select(column => TerminalTextEscaper.EscapeLine(column.Name))];
        private long _count;

        internal override void WriteRows(string?[][] rows)
        {
            var width = _names.Max(name => name.Length);
            foreach (var row in rows)
            {
                var lines = row.Zip(_names).SelectMany(cell => (cell.First ?? "NULL").Split('\n')
                    .Select((line, i) => $"{(i == 0 ? cell.Second : "").PadRight(width)} | {TerminalTextEscaper.EscapeLine(line)}\n"));
                context.Out.Write($"-[ RECORD {++_count} ]\n{string.Concat(lines)}");
            }
        }
    }

    private sealed class CsvWriter(ApiCommandContext call, IReadOnlyList<SqlResultColumn> columns) : SqlTableWriter
    {
        private long _alteredCount;

        internal override bool HasAlteredExport => _alteredCount > 0 && !call.Context.IsTerminal;

        /// <summary>Spaces can group the digits, as in a phone number.</summary>
        private static BoundedRegex SignedNumberRegex =>
            field ??= new(@"\A[+-]([0-9]+( [0-9]+)*(\.[0-9]+)?|\.[0-9]+)([eE][+-]?[0-9]+)?\z", RegexOptions.ExplicitCapture);

        internal override void WriteRows(string?[][] rows)
        {
            var text = string.Concat(rows.Select(row => string.Join(',', row.Zip(columns, FormatCell)) + "\n"));
            call.Context.Out.Write(call.Context.IsTerminal ? TerminalTextEscaper.EscapeMultiline(text) : text);
        }

        internal override void Complete()
        {
            var code = HasAlteredExport ? "output_not_intact: " : "";
            if (_alteredCount > 0)
                call.Printer.PrintStatus($@"{code}{_alteredCount} {(_alteredCount == 1 ? "value" : "values")} got a leading ' so that no spreadsheet runs a formula. For exact values, use \copy or -o json");
        }

        protected override void WriteHeadings() => WriteRows([[.. columns.Select(column => column.Name)]]);

        // As in PostgreSQL's COPY, quotes distinguish an empty string from NULL.
        private string FormatCell(string? value, SqlResultColumn column)
        {
            if (value is null or "")
                return value is null ? "" : "\"\"";
            if (SignedNumberRegex.IsMatch(value) || (column.Type == "number" && value == "-Infinity"))
                return value;

            _alteredCount += CsvFormatter.LooksLikeFormula(value) ? 1 : 0;
            return CsvFormatter.EscapeCell(value);
        }
    }

    private sealed class JsonWriter(ApiCommandContext call, IReadOnlyList<SqlResultColumn> columns) : SqlTableWriter
    {
        private readonly string[] _names = CreateUniqueNames(columns);
        private readonly StringBuilder _pending = new("[");
        private string _separator = "\n";

        // jq and YAML need the whole document.
        private bool IsStreamed => call.Printer is { IsYaml: false, Filter: null };

        internal override void WriteRows(string?[][] rows)
        {
            foreach (var row in rows)
            {
                var properties = row.Select((value, i) => $"{_names[i]}: {FormatValue(columns[i], value)}");
                _pending.Append(_separator).Append("  {").AppendJoin(", ", properties).Append('}');
                _separator = ",\n";
            }

            if (!IsStreamed)
                return;
            call.Context.Out.Write(_pending);
            _pending.Clear();
        }

        internal override void Complete()
        {
            if (IsStreamed)
                call.Context.Out.WriteLine(_separator == "\n" ? "]" : "\n]");
            else
                call.Printer.PrintJson(ApiValue.Parse(_pending.Append(']').ToString()));
        }

        private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

        private static string FormatValue(SqlResultColumn column, string? value) =>
            value is null ? "null" : IsNumber(column, value) || (column.Type == "boolean" && value is "true" or "false") ? value : Quote(value);

        private static string[] CreateUniqueNames(IEnumerable<SqlResultColumn> columns)
        {
            var used = new HashSet<string>(StringComparer.Ordinal);
            return [.. columns.Select(c => Quote(Enumerable.InfiniteSequence(2, 1).Select(n => $"{c.Name}_{n}").Prepend(c.Name).First(used.Add)))];
        }
    }
}
