namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The changed rows of one table.</summary>
internal sealed record TableChange(RowTable Table, IReadOnlyList<RowChange> Rows)
{
    /// <summary>Whether no statement names the table or one that it inherits from, so that a trigger, function or foreign key changed it.</summary>
    internal bool IsIndirect { get; init; }

    /// <summary>Whether a trigger may have inserted some of the rows that are classified as direct. An undo must not delete them.</summary>
    internal bool HasUncertainInserts { get; init; }

    /// <summary>Whether the rows are the values of an insertion that was not tried. Such changes come last.</summary>
    internal bool IsUntried { get; init; }

    internal UnseenCascade UnseenCascade { get; init; }

    internal ExecutionClock Clock { get; init; }

    internal int Deleted => Rows.Count(row => row.New is null);

    internal int Updated => Rows.Count(row => row.IsUpdate);

    internal int Inserted => Rows.Count(row => row.Old is null);

    /// <summary>
    /// Returns what an approval covers, in a fixed order: whole inserted and deleted rows, and the key and changed columns of updated rows.
    /// </summary>
    internal static string FormatEffect(IEnumerable<TableChange> changes) =>
        string.Join('\n', changes.Select(change => change.FormatEffect()).Order(StringComparer.Ordinal));

    internal static List<RowChange> ListRows(IEnumerable<TableChange> changes, RowTable table) =>
        [.. changes.Where(change => change.Table.Name == table.Name).SelectMany(change => change.Rows)];

    internal TableChange Filter(Func<RowChange, bool> isIncluded) => this with { Rows = [.. Rows.Where(isIncluded)] };

    /// <summary>Returns whether the column identifies a row. Without a key, every column does.</summary>
    internal bool IsIdentifying(int column) => Table.Key.Length == 0 || Table.Key.Contains(Table.Columns[column].Name);

    private string FormatEffect()
    {
        var lines = Rows.Select(row =>
        {
            var columns = Table.Positions.Where(column => row.HasChanged(column) || IsIdentifying(column)).ToList();
            return $"{string.Join(',', columns)} {RowChange.Format(row.Old, columns)} {RowChange.Format(row.New, columns)}";
        });
        var heading = Table.Name + RowText.FormatArray(Table.Columns.Select(column => column.Name));
        return string.Join('\n', lines.Order(StringComparer.Ordinal).Prepend(heading));
    }
}
