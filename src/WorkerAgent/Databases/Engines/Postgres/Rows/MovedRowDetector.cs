using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Looks for missing rows in other partitions. An undo would otherwise leave such a row in place, or restore a second copy.</summary>
internal static class MovedRowDetector
{
    // A column of a partition key, even inside an expression, has an internal dependency on its table.
    private const string PartitionColumnsSql = """
        SELECT attname FROM pg_partition_tree($1::regclass)
            JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = relid AND refobjid = relid AND deptype = 'i'
            JOIN pg_attribute ON attrelid = relid AND attnum = objsubid
        """;

    internal static async Task ThrowIfMovedAsync(RowConnection connection, List<TableMatch> matches, UndoExemptions exemptions)
    {
        var known = matches.SelectMany(match => match.FoundIds, (match, id) => match.Edits.Table.Name + id).ToHashSet();
        foreach (var conflicts in matches.Select(match => match.Conflicts).Where(change => change.Table.Name != change.Table.Root))
        {
            var table = conflicts.Table;
            var missing = conflicts.Rows.Where(row => row.New is null).Select(row => row.Old!).ToList();
            if (missing.Count == 0)
                continue;
            var partitionColumns = await connection.QueryColumnAsync(PartitionColumnsSql, table.Root);
            foreach (var filter in ListFilters(table, partitionColumns, missing, exemptions))
            {
                var found = await connection.QueryColumnAsync($"""
                    SELECT (pg_identify_object('pg_class'::regclass, tableoid, 0)).identity || ctid::text
                    FROM {table.Root} WHERE {filter.Sql} LIMIT {known.Count + 1}
                    """, filter.Values);
                if (!known.IsSupersetOf(found))
                    throw new RowChangeException($"rows of {table.Name} seem to have moved to another partition or partition key, so they cannot be restored automatically");
            }
        }
    }

    /// <summary>Recognizes a row by the rest of its key, or else by its generated IDs or its other values.</summary>
    private static IEnumerable<RowFilter> ListFilters(RowTable table, List<string> partitionColumns, List<string?[]> rows, UndoExemptions exemptions)
    {
        if (table.Key.Except(partitionColumns).ToArray() is [_, ..] key)
        {
            yield return RowFilter.ForValues(key, table, key, rows);
            yield break;
        }

        if (table.Key.Length > 0)
            yield return RowFilter.ForKeys(table, rows);
        var others = exemptions.ListRestoredColumns(table).Except(table.FindPositions(partitionColumns)).ToArray();
        var ids = Array.FindAll(others, column => table.Columns[column] is { HasGenerator: true, IsTime: false });
        if (others.Length > 0)
            yield return RowFilter.ForText(table, ids.Length > 0 ? ids : others, rows);
    }
}
