namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Removes the values that ordinary traffic changes from what an approval covers. Otherwise a busy table would stall every step.</summary>
internal static class VolatileValueMasker
{
    internal static TableChange Mask(TableChange change) => change with { Rows = [.. change.Rows.Select(row => Mask(change.Table, row))] };

    private static RowChange Mask(RowTable table, RowChange row)
    {
        // Only the number of rows that triggers insert or update is covered.
        if (row.IsComputed)
            return row with { Old = row.IsUpdate ? new string?[table.Columns.Length] : null, New = new string?[table.Columns.Length] };
        if (!row.IsUpdate)
            return row;
        return row with { Old = [.. row.Old!.Select((value, column) => IsRenewedTime(table, row, column) ? "" : value)] };
    }

    /// <summary>Every other writer of the row advances a time such as <c>updated_at</c> too.</summary>
    private static bool IsRenewedTime(RowTable table, RowChange row, int column) =>
        table.Columns[column].IsTime && row.Old![column] is not null && RowChange.IsGenerated(row.New![column]);
}
