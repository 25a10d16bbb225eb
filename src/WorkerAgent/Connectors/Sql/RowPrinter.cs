using System.Data.Common;
using System.Text.Encodings.Web;
using System.Text.RegularExpressions;

namespace Cavra.Actors.WorkerAgent.Connectors.Sql;

/// <summary>The kinds of column values that are formatted differently in the output.</summary>
internal enum ColumnKind
{
    Text,
    Number,
    Boolean,
    Binary,
}

/// <summary>
/// Prints SQL result rows as an aligned table or as a JSON array of objects. Values use the server's text format, so every type can be
/// printed. In JSON, a number is written as a string if a parser could lose digits.
/// </summary>
internal static partial class RowPrinter
{
    /// <summary>The number of rows sampled to compute column widths. Later rows reuse those widths.</summary>
    private const int RowsForWidths = 500;

    private const int WidestColumn = 100;

    /// <summary>The number of significant digits that a <c>decimal</c> can hold.</summary>
    private const int MostDigits = 28;
    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    internal static Task Print(SqlSession session, DbDataReader reader, TextWriter output, bool asJson, CancellationToken cancellationToken)
    {
        var rows = new Rows(session, reader, [.. Enumerable.Range(0, reader.FieldCount).Select(i => session.Kind(reader, i))]);
        return asJson ? PrintJson(rows, output, cancellationToken) : PrintTable(rows, output, cancellationToken);
    }

    /// <summary>One result set of a statement.</summary>
    private sealed record Rows(SqlSession Session, DbDataReader Reader, ColumnKind[] Kinds)
    {
        internal string? this[int column] => Reader.IsDBNull(column) ? null : Session.Text(Reader, column, Kinds[column]);
    }

    private static async Task PrintTable(Rows rows, TextWriter output, CancellationToken cancellationToken)
    {
        var names = rows.Kinds.Select((_, i) => rows.Reader.GetName(i)).ToArray();
        var held = new List<string[]> { names };
        while (held.Count <= RowsForWidths && await rows.Reader.ReadAsync(cancellationToken))
            held.Add(Cells(rows));
        var widths = names.Select((_, i) => Math.Min(WidestColumn, held.Max(row => row[i].Length))).ToArray();
        foreach (var row in held)
            await output.WriteLineAsync(Line(row, widths));
        var count = held.Count - 1;
        for (; count >= RowsForWidths && await rows.Reader.ReadAsync(cancellationToken); count++)
            await output.WriteLineAsync(Line(Cells(rows), widths));
        await output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"({count} {(count == 1 ? "row" : "rows")})"));
    }

    private static async Task PrintJson(Rows rows, TextWriter output, CancellationToken cancellationToken)
    {
        var separator = "[";
        while (await rows.Reader.ReadAsync(cancellationToken))
        {
            await output.WriteAsync(separator);
            await output.WriteAsync(Object(rows));
            separator = ",\n ";
        }

        await output.WriteLineAsync(separator == "[" ? "[]" : "]");
    }

    private static string Object(Rows rows)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, Relaxed))
        {
            json.WriteStartObject();
            for (var i = 0; i < rows.Kinds.Length; i++)
            {
                json.WritePropertyName(rows.Reader.GetName(i));
                Value(json, rows.Kinds[i], rows[i]);
            }

            json.WriteEndObject();
        }

        return System.Text.Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    private static void Value(Utf8JsonWriter json, ColumnKind kind, string? text)
    {
        if (text is null)
            json.WriteNullValue();
        else if (kind == ColumnKind.Boolean)
            json.WriteBooleanValue(text == bool.TrueString);
        else if (kind == ColumnKind.Number && IsExact(text))
            json.WriteRawValue(text);
        else
            json.WriteStringValue(text);
    }

    private static bool IsExact(string text) =>
        JsonNumber().Match(text) is { Success: true } number && number.Groups["digits"].Value.Replace(".", "").TrimStart('0').Length <= MostDigits;

    private static string[] Cells(Rows rows) => [.. rows.Kinds.Select((_, i) => rows[i] ?? "")];

    private static string Line(string[] cells, int[] widths) =>
        string.Join("  ", cells.Select((cell, i) => cell.ReplaceLineEndings(" ").PadRight(widths[i]))).TrimEnd();

    [GeneratedRegex(@"^-?(?<digits>(?:0|[1-9][0-9]*)(?:\.[0-9]+)?)(?:[eE][+-]?[0-9]+)?$", RegexOptions.CultureInvariant, 1000)]
    private static partial Regex JsonNumber();
}
