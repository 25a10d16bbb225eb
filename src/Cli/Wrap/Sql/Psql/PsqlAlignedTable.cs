namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>psql's aligned format with its default border. A <c>+</c> marks a value that continues on the next line.</summary>
internal sealed class PsqlAlignedTable(string[] names, List<string[]> rows, bool hasOnlyTuples)
{
    private const int TabWidth = 8;

    private readonly string[][] _names = Array.ConvertAll(names, SplitLines);
    private readonly List<string[][]> _rows = rows.ConvertAll(row => Array.ConvertAll(row, SplitLines));
    private readonly StringBuilder _text = new();

    internal string FormatRows(bool[] isNumber)
    {
        int[] widths = [.. _names.Select((name, column) => _rows.Select(row => row[column]).Append(name).Max(Measure))];
        if (!hasOnlyTuples)
        {
            AppendLines(_names, (column, line) => FormatHeading(_names[column], line, widths[column]));
            _text.AppendJoin('+', widths.Select(width => new string('-', width + 2))).Append('\n');
        }

        foreach (var row in _rows)
            AppendLines(row, (column, line) => FormatCell(row[column], line, widths[column], isNumber[column], isLast: column == row.Length - 1));
        return _text.ToString();
    }

    internal string FormatRecords()
    {
        var nameWidth = _names.Max(Measure);
        var valueWidth = _rows.SelectMany(row => row).Max(Measure);
        var rule = $"{new string('-', nameWidth)}-+-{new string('-', valueWidth)}";
        foreach (var (index, row) in _rows.Index())
        {
            var title = hasOnlyTuples ? "" : FormattableString.Invariant($"-[ RECORD {index + 1} ]");
            if (index > 0 || !hasOnlyTuples)
                _text.Append(title).Append(rule.AsSpan(Math.Min(title.Length, rule.Length))).Append('\n');
            foreach (var (name, value) in _names.Zip(row))
            {
                string[][] cells = [name, value];
                AppendLines(cells, (column, line) => column == 0 ? FormatName(name, line) : FormatValue(value, line));
            }
        }

        return _text.ToString();

        string FormatName(string[] lines, int line) => FormatCell(lines, line, nameWidth, isNumber: false, isLast: false)[1..];

        string FormatValue(string[] lines, int line) => line < lines.Length ? FormatCell(lines, line, valueWidth, isNumber: false, isLast: true) : "";
    }

    private static int Measure(string[] lines) => lines.Max(ClientOutput.Measure);

    private static string[] SplitLines(string value) => value.Any(char.IsControl) ? Array.ConvertAll(value.Split('\n'), EscapeControls) : [value];

    private static string EscapeControls(string line)
    {
        var text = new StringBuilder();
        var tabStop = 0;
        foreach (var character in line)
        {
            if (character == '\t')
            {
                text.Append(' ', TabWidth - (ClientOutput.Measure(text.ToString(tabStop, text.Length - tabStop)) % TabWidth));
                tabStop = text.Length;
            }
            else if (character == '\r')
                text.Append(@"\r");
            else if (!char.IsControl(character))
                text.Append(character);
            else if (char.IsAscii(character))
                text.Append(CultureInfo.InvariantCulture, $@"\x{(int)character:X2}");
            else
                text.Append(CultureInfo.InvariantCulture, $@"\u{(int)character:X4}");
        }

        return text.ToString();
    }

    private static string FormatHeading(string[] lines, int line, int width)
    {
        var text = lines.ElementAtOrDefault(line) ?? "";
        var space = width - ClientOutput.Measure(text);
        return $" {ClientOutput.Pad(space / 2)}{text}{ClientOutput.Pad((space + 1) / 2)}{(line < lines.Length - 1 ? '+' : ' ')}";
    }

    private static string FormatCell(string[] lines, int line, int width, bool isNumber, bool isLast)
    {
        var text = lines.ElementAtOrDefault(line) ?? "";
        var padding = ClientOutput.Pad(width - ClientOutput.Measure(text));
        var padded = isNumber ? padding + text : text + padding;
        if (line < lines.Length - 1)
            return $" {padded}+";
        if (!isLast)
            return $" {padded} ";
        return isNumber && line < lines.Length ? $" {padded}" : $" {text}";
    }

    /// <param name="format">Returns the text of a column's line.</param>
    private void AppendLines(string[][] cells, Func<int, int, string> format)
    {
        foreach (var line in Enumerable.Range(0, cells.Max(cell => cell.Length)))
            _text.AppendJoin('|', cells.Select((_, column) => format(column, line))).Append('\n');
    }
}
