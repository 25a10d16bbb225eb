namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Finds the values that the server generates, such as times and IDs, by comparing two executions of a change.</summary>
internal static class GeneratedValueMasker
{
    /// <summary>
    /// Replaces each new value that the other execution did not write to the same column. This applies only to times, UUIDs, columns with a
    /// generating default, copies of those values, and rows that triggers insert. Any other difference remains, and fails the comparison.
    /// </summary>
    internal static List<TableChange> Mask(IEnumerable<TableChange> changes, IEnumerable<TableChange> other)
    {
        var repeated = ListNewCells(other).Select(cell => (cell.Change.Table.Name, cell.Column, cell.Value)).ToHashSet();
        var masked = changes
            .Select(change => change with { Rows = [.. change.Rows.Select(row => row with { New = row.New?.ToArray() })] }).ToList();
        var differing = ListNewCells(masked).Where(cell => !repeated.Contains((cell.Change.Table.Name, cell.Column, cell.Value))).ToList();
        var generated = differing.Where(CanBeGenerated).Select(cell => cell.Value).ToHashSet();
        foreach (var cell in differing.Where(cell => generated.Contains(cell.Value)))
            cell.Row.New![cell.Column] = RowChange.Generated;
        return masked;
    }

    /// <summary>Returns whether the change writes times that are rounded, so that two executions in a row could get the same one.</summary>
    internal static bool HasRoundedTimes(IEnumerable<TableChange> changes) => ListNewCells(changes).Any(
        cell => cell.Change.Table.Columns[cell.Column] is { IsTime: true } column && column.Type.AsSpan().ContainsAny('0', '1', '2'));

    private static bool CanBeGenerated(Cell cell) => (cell.Change.IsIndirect && cell.Row.Old is null)
        || cell.Change.Table.Columns[cell.Column] is { IsTime: true } or { HasGenerator: true } or { Type: "uuid" };

    private static IEnumerable<Cell> ListNewCells(IEnumerable<TableChange> changes) =>
        from change in changes
        from row in change.Rows
        from column in change.Table.Positions
        where row.New?[column] is not null && row.HasChanged(column)
        select new Cell(change, row, column, row.New![column]!);

    private readonly record struct Cell(TableChange Change, RowChange Row, int Column, string Value);
}
