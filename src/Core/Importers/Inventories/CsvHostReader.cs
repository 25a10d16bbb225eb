using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using CsvHelper;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads hosts from a table whose first line has the column names. The delimiter is a comma, semicolon, tab or vertical bar.</summary>
internal static class CsvHostReader
{
    private const int MaxRowSize = 64 * 1024;

    // The number of rows to search for the header when the first row is not one.
    private const int MaxHeaderSearchRows = 10;

    private static readonly CsvReaderOptions Options = new()
    {
        HasHeader = false,
        MalformedData = CsvMalformedDataHandling.Throw,
        TrimWhitespace = true,
        TrackLineNumbers = true,
        MaxRecordSize = MaxRowSize,
        IncludeValuesInExceptions = false,
    };

    public static void Read(string text, HostFileBuilder builder)
    {
        try
        {
            using var rows = CsvReader.FromText(text, Options);
            if (!TryReadNonEmptyRow(rows, out var names))
                return;
            var fields = HostFieldMapper.FromFieldNames(names) ?? throw CreateMissingHeaderError(rows, names);
            var duplicate = names.Where(n => n.Length > 0).GroupBy(n => n, StringComparer.OrdinalIgnoreCase).FirstOrDefault(g => g.Count() > 1);
            if (duplicate is not null)
                throw new HostFileException((int)rows.LineNumber, $"Two columns are named '{HostSelector.SanitizeForMessage(duplicate.Key)}'.");
            if (fields.DuplicateLabel is { } duplicateLabel)
                throw new HostFileException(
                    (int)rows.LineNumber, $"Two columns map to the same label, '{HostSelector.SanitizeForMessage(duplicateLabel)}'.");
            while (TryReadNonEmptyRow(rows, out var row))
            {
                var line = (int)rows.LineNumber;
                if (row.Count == names.Count)
                    fields.AddHostFromRow([.. row.Select(v => new RawScalar(new(line, 1), ScalarKind.Text, v))], line, builder);
                else builder.AddProblem(line, $"The row has {row.Count} fields, but the header has {names.Count} columns.");
            }
        }
        catch (CsvFormatException e)
        {
            throw new HostFileException((int)e.LineNumber, "Invalid CSV. Check for an unclosed or unescaped quotation mark.");
        }
    }

    // Spreadsheets also export rows and columns that contain only formatting, so empty rows are skipped and trailing empty fields are
    // ignored.
    private static bool TryReadNonEmptyRow(CsvReader rows, out List<string> row)
    {
        while (rows.Read())
        {
            row = [.. Enumerable.Range(0, rows.FieldCount).Select(i => rows.GetString(i).Trim())];
            if (row.Exists(v => v.Length > 0)) return true;
        }

        row = [];
        return false;
    }

    private static HostFileException CreateMissingHeaderError(CsvReader rows, List<string> firstRow)
    {
        var line = (int)rows.LineNumber;
        for (var n = 0; n < MaxHeaderSearchRows && TryReadNonEmptyRow(rows, out var row); n++)
        {
            if (row.Count > 1 && HostFieldMapper.FromFieldNames(row) is not null)
                return new(line, $"The column names must be on the first line, but are on line {rows.LineNumber}. Delete the lines above them.");
        }

        var firstRowText = HostSelector.SanitizeForMessage(string.Join(", ", firstRow));
        return new(line, "The first line must contain the column names: name, and optionally address, port, user, environment and labels. Found: "
            + $"{firstRowText}");
    }
}
