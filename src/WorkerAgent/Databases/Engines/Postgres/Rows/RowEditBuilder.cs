using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Builds one statement that edits rows in several tables. Foreign keys are checked at its end, so even cycles need no order.</summary>
internal sealed class RowEditBuilder
{
    private readonly List<string> _parts = [];
    private readonly List<string> _values = [];

    /// <summary>Returns null if there is nothing to write.</summary>
    internal static SqlStatement? Build(List<TableChange> edits)
    {
        // Deletions and updates come first, because they free unique values.
        var builder = new RowEditBuilder();
        edits.ForEach(builder.AddDelete);
        edits.ForEach(builder.AddUpdate);
        edits.ForEach(builder.AddInsert);
        var parts = builder._parts.Select((part, index) => $"e{index} AS ({part} RETURNING 1)");
        var counts = builder._parts.Select((_, index) => $"(SELECT count(*) FROM e{index})");
        return builder._parts.Count == 0 ? null : new($"WITH {string.Join(",\n", parts)}\nSELECT {string.Join(", ", counts)}", [.. builder._values]);
    }

    private static List<int> ListWrittenColumns(RowTable table, List<RowChange> rows) =>
        [.. table.Positions.Where(column => !table.Columns[column].IsComputed && rows.Exists(row => row.HasChanged(column)))];

    private static string FormatValue(RowTable table, int column) => $"v.c{column}::{table.Columns[column].Type}";

    private void AddDelete(TableChange edit)
    {
        if (edit.Rows.Where(row => row.New is null).Select(row => row.OldId).ToList() is [_, ..] ids)
            _parts.Add($"DELETE FROM ONLY {edit.Table.Name} WHERE ctid = ANY ({AddArray(ids)}::tid[])");
    }

    private void AddUpdate(TableChange edit)
    {
        var table = edit.Table;
        var rows = edit.Rows.Where(row => row is { IsUpdate: true, IsEmpty: false }).ToList();
        if (ListWrittenColumns(table, rows) is not [_, ..] columns)
            return;
        var assignments = columns.Select(column => $"{table.Columns[column].QuotedName} = {FormatValue(table, column)}");
        _parts.Add($"UPDATE ONLY {table.Name} t SET {string.Join(", ", assignments)} FROM {AddRows(rows, columns)} WHERE t.ctid = v.id");
    }

    private void AddInsert(TableChange edit)
    {
        var table = edit.Table;
        var rows = edit.Rows.Where(row => row.Old is null).ToList();
        if (ListWrittenColumns(table, rows) is not [_, ..] columns)
            return;
        var names = string.Join(", ", columns.Select(column => table.Columns[column].QuotedName));
        var values = string.Join(", ", columns.Select(column => FormatValue(table, column)));
        _parts.Add($"INSERT INTO {table.Name} ({names}) OVERRIDING SYSTEM VALUE SELECT {values} FROM {AddRows(rows, columns)}");
    }

    private string AddRows(List<RowChange> rows, List<int> columns)
    {
        var ids = AddArray(rows.Select(row => row.OldId));
        var arrays = string.Join(", ", columns.Select(column => $"{AddArray(rows.Select(row => row.New![column]))}::text[]"));
        return $"unnest({ids}::tid[], {arrays}) v(id, {string.Join(", ", columns.Select(column => $"c{column}"))})";
    }

    private string AddArray(IEnumerable<string?> values)
    {
        _values.Add(RowText.FormatArray(values));
        return $"${_values.Count}";
    }
}
