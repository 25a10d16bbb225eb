using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>A SQL condition on a table's rows, with its parameters.</summary>
internal sealed record RowFilter(string Sql, params string[] Values)
{
    internal static RowFilter ForIds(IEnumerable<string> ids) => new("ctid = ANY ($1::tid[])", RowText.FormatArray(ids));

    /// <summary>Matches the rows that have the key of one of these rows.</summary>
    internal static RowFilter ForKeys(RowTable table, IEnumerable<string?[]> rows) => ForValues(table.Key, table, table.Key, rows);

    /// <summary>Matches the rows whose <paramref name="columns"/> equal the <paramref name="sourceColumns"/> of one of a table's rows.</summary>
    internal static RowFilter ForValues(string[] columns, RowTable source, string[] sourceColumns, IEnumerable<string?[]> rows) =>
        Create(columns, source, source.FindPositions(sourceColumns), [.. rows], (names, values) => $"({names}) IN (SELECT {values}");

    /// <summary>Matches rows by the text of their columns, which also works for nulls and for types that cannot be compared.</summary>
    internal static RowFilter ForText(RowTable table, int[] columns, IEnumerable<string?[]> rows) => Create(
        columns.Select(column => table.Columns[column].Name), table, columns, [.. rows],
        (names, values) => $"ROW({names})::text IN (SELECT ROW({values})::text");

    internal async Task<List<RowVersion>> ReadRowsAsync(RowConnection connection, RowTable table)
    {
        var columns = string.Join(", ", table.Columns.Select(column => column.QuotedName).Prepend("ctid"));
        var rows = await connection.QueryAsync($"SELECT {columns} FROM ONLY {table.Name} WHERE {Sql}", Values);
        return [.. rows.Select(row => new RowVersion(row[0]!, row[1..]))];
    }

    private static RowFilter Create(
        IEnumerable<string> names, RowTable source, int[] columns, List<string?[]> rows, Func<string, string, string> compare)
    {
        var values = string.Join(", ", columns.Select((column, index) => $"v.c{index}::{source.Columns[column].Type}"));
        var arrays = string.Join(", ", columns.Select((_, index) => $"${index + 1}::text[]"));
        var aliases = string.Join(", ", columns.Select((_, index) => $"c{index}"));
        return new(
            $"{compare(string.Join(", ", names.Select(RowText.QuoteName)), values)} FROM unnest({arrays}) v({aliases}))",
            [.. columns.Select(column => RowText.FormatArray(rows.Select(row => row[column])))]);
    }
}
