namespace Cavra.Actors.Application.Evidence;

/// <summary>Tables for spreadsheets (RFC 4180).</summary>
public static class Csv
{
    /// <summary>Media type of the answers.</summary>
    public const string Type = "text/csv; charset=utf-8";

    /// <summary>The mark by which Excel reads a table as UTF-8.</summary>
    public const string Mark = "\uFEFF";

    /// <summary>Adds a row.</summary>
    public static void Row(StringBuilder to, params IEnumerable<string?> cells) => to.AppendJoin(',', cells.Select(Cell)).Append("\r\n");

    // Spreadsheets run a cell that begins like a formula; an apostrophe before it makes it text.
    private static string Cell(string? value)
    {
        if (string.IsNullOrEmpty(value)) return "";
        var first = value.TrimStart();
        var text = value[0] is '\t' or '\r' || first is ['=' or '+' or '-' or '@', ..] ? "'" + value : value;
        return text.AsSpan().IndexOfAny(",\"\r\n") < 0 ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }
}
