using System.Data.Common;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Connector;

/// <summary>
/// Prints SQL result rows as an aligned table or as a JSON array of objects. Values use the server's text format, so every type can be
/// printed. In JSON, a number is written as a string if a parser could lose digits.
/// </summary>
internal static class SqlRowPrinter
{
    /// <summary>The number of rows sampled to compute column widths. Later rows reuse those widths.</summary>
    private const int WidthSampleRows = 500;

    private const int MaxColumnWidth = 100;

    /// <summary>The number of significant digits that a <c>decimal</c> can hold.</summary>
    private const int MaxExactDigits = 28;
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    internal static Task PrintRowsAsync(SqlSession session, DbDataReader reader, TextWriter output, bool asJson, CancellationToken cancellationToken)
    {
        var rows = new SqlResultSet(session, reader, [.. Enumerable.Range(0, reader.FieldCount).Select(i => session.GetColumnKind(reader, i))]);
        return asJson ? PrintJsonAsync(rows, output, cancellationToken) : PrintTableAsync(rows, output, cancellationToken);
    }

    /// <summary>One result set of a statement.</summary>
    private sealed record SqlResultSet(SqlSession Session, DbDataReader Reader, ColumnKind[] Kinds)
    {
        internal string? this[int column] => Reader.IsDBNull(column) ? null : Session.FormatValue(Reader, column, Kinds[column]);
    }

    private static async Task PrintTableAsync(SqlResultSet rows, TextWriter output, CancellationToken cancellationToken)
    {
        var names = rows.Kinds.Select((_, i) => rows.Reader.GetName(i)).ToArray();
        var bufferedRows = new List<string[]> { names };
        while (bufferedRows.Count <= WidthSampleRows && await rows.Reader.ReadAsync(cancellationToken))
            bufferedRows.Add(ReadCells(rows));
        var widths = names.Select((_, i) => Math.Min(MaxColumnWidth, bufferedRows.Max(row => row[i].Length))).ToArray();
        foreach (var row in bufferedRows)
            await output.WriteLineAsync(FormatTableRow(row, widths));
        var count = bufferedRows.Count - 1;
        for (; count >= WidthSampleRows && await rows.Reader.ReadAsync(cancellationToken); count++)
            await output.WriteLineAsync(FormatTableRow(ReadCells(rows), widths));
        await output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"({count} {(count == 1 ? "row" : "rows")})"));
    }

    private static async Task PrintJsonAsync(SqlResultSet rows, TextWriter output, CancellationToken cancellationToken)
    {
        var separator = "[";
        while (await rows.Reader.ReadAsync(cancellationToken))
        {
            await output.WriteAsync(separator);
            await output.WriteAsync(FormatJsonRow(rows));
            separator = ",\n ";
        }

        await output.WriteLineAsync(separator == "[" ? "[]" : "]");
    }

    private static string FormatJsonRow(SqlResultSet rows)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, WriterOptions))
        {
            json.WriteStartObject();
            for (var i = 0; i < rows.Kinds.Length; i++)
            {
                json.WritePropertyName(rows.Reader.GetName(i));
                WriteJsonValue(json, rows.Kinds[i], rows[i]);
            }

            json.WriteEndObject();
        }

        return System.Text.Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    private static void WriteJsonValue(Utf8JsonWriter json, ColumnKind kind, string? text)
    {
        if (text is null)
            json.WriteNullValue();
        else if (kind == ColumnKind.Boolean)
            json.WriteBooleanValue(text == bool.TrueString);
        else if (kind == ColumnKind.Number && IsLosslessJsonNumber(text))
            json.WriteRawValue(text);
        else
            json.WriteStringValue(text);
    }

    private static bool IsLosslessJsonNumber(string text) =>
        JsonNumberRegex.Match(text) is { Success: true } number
            && number.Groups["digits"].Value.Replace(".", "").TrimStart('0').Length <= MaxExactDigits;

    private static string[] ReadCells(SqlResultSet rows) => [.. rows.Kinds.Select((_, i) => rows[i] ?? "")];

    private static string FormatTableRow(string[] cells, int[] widths) =>
        string.Join("  ", cells.Select((cell, i) => cell.ReplaceLineEndings(" ").PadRight(widths[i]))).TrimEnd();

    private static BoundedRegex JsonNumberRegex => field ??= new(
        @"^-?(?<digits>(?:0|[1-9][0-9]*)(?:\.[0-9]+)?)(?:[eE][+-]?[0-9]+)?$", RegexOptions.CultureInvariant);
}
