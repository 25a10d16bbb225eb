using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Reverses a saved change in an open transaction, whether or not there are conflicts, and verifies each restored value.</summary>
internal sealed class MySqlRowUndoer(MySqlRowConnection connection, MySqlCatalog catalog)
{
    private const int MaxBatchRows = 200;
    private const int MaxBatchLength = 256 * 1024;
    private const int MaxPasses = 20;

    internal async Task<RowUndo> UndoAsync(SavedRows saved)
    {
        var undo = new RowUndo([], [], saved.Exemptions);
        if (await HasStateAsync(saved, isAfter: false))
            return undo;
        // The reverse order keeps foreign and unique keys satisfied.
        var pending = new Stack<TableChange>(saved.Changes);
        while (pending.TryPeek(out var next))
        {
            var table = await ReadTableAsync(next.Table);
            await UndoAsync(table, TakeIndependent(table, pending), undo);
        }

        return undo;
    }

    /// <summary>Returns whether every row is as it was before or after the changes. It waits for a transaction that still holds them.</summary>
    internal async Task<bool> HasStateAsync(SavedRows saved, bool isAfter, bool comparesComputed = false)
    {
        foreach (var changes in saved.Changes.GroupBy(change => change.Table.Name, StringComparer.Ordinal))
        {
            var table = await ReadTableAsync(changes.First().Table);
            var rows = changes.SelectMany(change => change.Rows).GroupBy(row => FormatKey(table, row), StringComparer.Ordinal)
                .Select(versions => isAfter ? versions.Last() : versions.First()).ToList();
            var columns = comparesComputed ? [.. table.Definition.Positions] : table.WritableColumns;
            var expected = rows.Select(row => RowChange.Format(isAfter ? row.New : row.Old, columns));
            if (!expected.SequenceEqual((await ReadCurrentAsync(table, rows)).Select(row => RowChange.Format(row, columns))))
                return false;
        }

        return true;
    }

    /// <summary>Takes the next change. If it has one row, also takes those after it that do the same to one other row of the table.</summary>
    private static List<TableChange> TakeIndependent(MySqlTable table, Stack<TableChange> pending)
    {
        List<TableChange> group = [pending.Pop()];
        // Whether a cascade within the table applies depends on the rows that were restored before.
        if (group[0].Rows is not [var first] || table.Cascades.Exists(cascade => cascade.Child == table.QuotedName))
            return group;

        HashSet<string> keys = [FormatKey(table, first)];
        while (pending.TryPeek(out var next) && next.Table.Name == table.Name && next.Rows is [var row]
            && (row.Old is null, row.New is null) == (first.Old is null, first.New is null) && keys.Add(FormatKey(table, row)))
            group.Add(pending.Pop());
        return group;
    }

    private static string FormatKey(MySqlTable table, RowChange row) => table.Definition.FormatKey(row.Sides.First());

    private static bool Differs(MySqlTable table, RowChange row) =>
        RowChange.Format(row.Old, table.WritableColumns) != RowChange.Format(row.New, table.WritableColumns);

    /// <summary>Reverts only the columns that the change wrote, so that later edits to other columns survive.</summary>
    private static RowChange Reverse(RowChange row, string?[]? current) =>
        new(current, row.Old?.Select((value, column) => current is null || row.HasChanged(column) ? value : current[column]).ToArray());

    private static string FormatWrite(MySqlTable table, RowChange row)
    {
        if (row.New is null)
            return $"DELETE FROM {table.QuotedName} WHERE {table.FormatMatch(table.Key, [row.Old!])}";
        // A stamped column that is not set would get the present time.
        var assignments = string.Join(", ", table.WritableColumns.Where(column => row.HasChanged(column) || table.Columns[column].IsStamped)
            .Select(column => $"{table.Columns[column].QuotedName} = {table.Columns[column].Codec.FormatLiteral(row.New[column])}"));
        return row.Old is null
            ? $"INSERT INTO {table.QuotedName} SET {assignments}"
            : $"UPDATE {table.QuotedName} SET {assignments} WHERE {table.FormatMatch(table.Key, [row.Old])}";
    }

    private static bool DependsOnOrder(MySqlException error) =>
        error.ErrorCode is MySqlErrorCode.DuplicateKeyEntry or MySqlErrorCode.RowIsReferenced2 or MySqlErrorCode.NoReferencedRow2;

    private async Task UndoAsync(MySqlTable table, List<TableChange> changes, RowUndo undo)
    {
        var current = await ReadCurrentAsync(table, [.. changes.SelectMany(change => change.Rows)]);
        var allEdits = new List<RowChange>();
        var start = 0;
        foreach (var change in changes)
        {
            var found = current.GetRange(start, change.Rows.Count);
            start += found.Count;
            var conflicts = change.Rows.Zip(found, (row, now) => new RowChange(row.New, now)).Where(row => Differs(table, row)).ToList();
            var edits = change.Rows.Zip(found, Reverse).Where(row => Differs(table, row)).ToList();
            var unseen = await CheckAsync(table, edits);
            allEdits.AddRange(edits);
            if (edits.Count > 0)
                undo.Changes.Add(new(table.Definition, edits) { UnseenCascade = unseen });
            if (conflicts.Count > 0)
                undo.Conflicts.Add(new(table.Definition, conflicts));
        }

        await connection.RestoreAsync(() => WriteAsync(table, allEdits));
        var restored = await ReadCurrentAsync(table, allEdits);
        if (allEdits.Zip(restored).Any(pair => Differs(table, new(pair.First.New, pair.Second))))
            throw new RowChangeException($"the server does not store the earlier values of {table.Name} exactly");
    }

    private async Task<MySqlTable> ReadTableAsync(RowTable saved)
    {
        var (schema, name) = MySqlTable.ParseName(saved.Name);
        var table = await catalog.ReadAsync(schema, name);
        RowTable.CheckDefinition(table.Definition, saved);
        return table;
    }

    private async Task<List<string?[]?>> ReadCurrentAsync(MySqlTable table, IReadOnlyList<RowChange> rows)
    {
        var found = (await connection.ReadMatchingAsync(table, table.Key, rows.Select(row => row.Sides.First())))
            .ToLookup(table.Definition.FormatKey, StringComparer.Ordinal);
        return [.. rows.Select(row => found[FormatKey(table, row)].FirstOrDefault())];
    }

    private async Task<UnseenCascade> CheckAsync(MySqlTable table, List<RowChange> edits)
    {
        var updates = edits.FindAll(row => row.IsUpdate);
        if (updates.Count > 0)
            await catalog.RefuseTriggersAsync(table, "UPDATE");
        if (updates.Count < edits.Count)
            await catalog.RefuseTriggersAsync(table, "INSERT", "DELETE");
        var changedColumns = table.Definition.Positions.Where(column => updates.Exists(row => row.HasChanged(column)));
        var ofUpdates = await catalog.RefuseCascadesAsync(table, updates.ConvertAll(row => row.Old!), [.. changedColumns]);
        var ofDeletions = await catalog.RefuseCascadesAsync(table, [.. edits.Where(row => row.New is null).Select(row => row.Old!)], null);
        return ofUpdates > ofDeletions ? ofUpdates : ofDeletions;
    }

    /// <summary>A row that needs another to be written first is tried again in the next pass, in the opposite direction.</summary>
    private async Task WriteAsync(MySqlTable table, List<RowChange> edits)
    {
        var pending = edits.OrderBy(row => (row.New is not null, row.Old is null)).Select(row => FormatWrite(table, row)).ToList();
        for (var pass = 1; pending.Count > 0; pass++)
        {
            var postponed = new List<(string Statement, MySqlException Error)>();
            foreach (var batch in pending.Chunk(Math.Clamp(MaxBatchLength / pending.Max(text => text.Length), 1, MaxBatchRows)))
            {
                if (await TryWriteAsync(batch) is null)
                    continue;
                foreach (var statement in batch)
                {
                    if (await TryWriteAsync([statement]) is { } error)
                        postponed.Add((statement, error));
                }
            }

            if (postponed.Count == pending.Count || (postponed.Count > 0 && pass == MaxPasses))
                throw new RowChangeException($"a unique or foreign key prevents restoring the rows of {table.Name}", postponed[0].Error);
            pending = [.. postponed.Select(each => each.Statement).Reverse()];
        }
    }

    private async Task<MySqlException?> TryWriteAsync(string[] statements)
    {
        try
        {
            await connection.ExecuteAsync($"SAVEPOINT cavra_batch; {string.Join("; ", statements)}");
            return null;
        }
        catch (MySqlException error) when (DependsOnOrder(error))
        {
            await connection.ExecuteAsync("ROLLBACK TO cavra_batch");
            return error;
        }
    }
}
