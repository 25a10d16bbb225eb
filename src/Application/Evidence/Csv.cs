namespace Cavra.Actors.Application.Evidence;

/// <summary>Writes CSV for spreadsheets (RFC 4180).</summary>
public static class Csv
{
    /// <summary>The media type of CSV responses.</summary>
    public const string Type = "text/csv; charset=utf-8";

    /// <summary>The byte order mark that makes Excel read the file as UTF-8.</summary>
    public const string Mark = "\uFEFF";

    public static void Row(StringBuilder to, params IEnumerable<string?> cells) => to.AppendJoin(',', cells.Select(Cell)).Append("\r\n");

    // Prevent formula injection: spreadsheets evaluate a cell that starts like a formula, and a leading apostrophe makes it text.
    private static string Cell(string? value)
    {
        if (string.IsNullOrEmpty(value)) return "";
        var first = value.TrimStart();
        var text = value[0] is '\t' or '\r' || first is ['=' or '+' or '-' or '@', ..] ? "'" + value : value;
        return text.AsSpan().IndexOfAny(",\"\r\n") < 0 ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }
}
