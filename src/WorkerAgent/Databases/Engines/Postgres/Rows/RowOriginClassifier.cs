using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Separates the rows that triggers changed from those that statements and their foreign keys changed.</summary>
internal static class RowOriginClassifier
{
    // A statement also reaches inheriting tables, and the tables behind a view with INSTEAD OF triggers.
    private const string ReachedTablesSql = """
        WITH RECURSIVE reached(id) AS (
            SELECT $1::regclass::oid
            UNION
            SELECT next FROM reached, LATERAL (
                SELECT inhrelid FROM pg_inherits WHERE inhparent = id
                UNION ALL
                SELECT refobjid FROM pg_rewrite r JOIN pg_depend ON classid = r.tableoid AND objid = r.oid
                WHERE ev_class = id AND ev_type = '1' AND refclassid = 'pg_class'::regclass) n(next))
        SELECT (pg_identify_object('pg_class'::regclass, id, 0)).identity FROM reached
        """;

    /// <param name="keys">The keys that the statements returned.</param>
    internal static async Task<List<TableChange>> ClassifyAsync(
        RowConnection connection, List<TableChange> changes, List<RowStatement> statements, List<(RowTable Table, string?[] Row)> keys)
    {
        var reach = new Dictionary<string, List<string>>();
        foreach (var name in statements.SelectMany(statement => statement.Targets).Select(table => table.Name).Distinct())
            reach[name] = await connection.QueryColumnAsync(ReachedTablesSql, name);
        var classified = new List<TableChange>();
        foreach (var change in changes)
        {
            var table = change.Table;
            var writers = statements.FindAll(statement => statement.Targets.Exists(target => reach[target.Name].Contains(table.Name)));
            var returned = keys.FindAll(key => key.Table.Root == table.Root);
            if (writers.Count == 0)
            {
                classified.Add(MarkDerived(change, _ => true) with { IsIndirect = true });
            }
            else if (writers.TrueForAll(statement => ReturnsComparableKeys(statement, table)))
            {
                var direct = returned.Select(key => key.Table.FormatKey(key.Row)).ToHashSet();
                classified.Add(MarkDerived(change, row => !row.Sides.Any(side => direct.Contains(table.FormatKey(side)))));
            }
            else
            {
                var reached = writers.SelectMany(statement => statement.Targets).SelectMany(target => reach[target.Name]).ToHashSet();
                var isUncertain = change.Inserted > 0
                    && await MayHaveTriggerInsertsAsync(connection, changes, table, writers, returned.Count, reached);
                classified.Add(change with { HasUncertainInserts = isUncertain });
            }
        }

        return IncludeCascades(classified);
    }

    /// <summary>Classifies a record of an earlier release, which did not save the origin of its rows.</summary>
    internal static async Task<SavedRows> UpgradeAsync(RowConnection connection, SavedRows saved)
    {
        if (saved.Exemptions.RepairedColumns is not null)
            return saved;
        var changes = saved.RestoredChanges.ToList();
        var triggers = await TriggerCatalog.ReadAsync(connection, changes);
        var derived = changes.Select(change => change.Table.Root).Distinct().Where(triggers.MayWriteTo).ToHashSet();
        if (changes.TrueForAll(change => derived.Contains(change.Table.Root)))
            return saved;
        return saved with { Changes = IncludeCascades(changes.ConvertAll(change => MarkDerived(change, _ => derived.Contains(change.Table.Root)))) };
    }

    /// <summary>Pairs the rows that lost a referenced key with the rows that lost their reference to it.</summary>
    internal static IEnumerable<(RowChange Parent, RowChange Child)> ListCascades(List<TableChange> changes) =>
        from child in changes
        from key in child.Table.ForeignKeys
        from parent in changes
        where key.Parent == parent.Table.Name || key.Parent == parent.Table.Root
        from pair in ListLostValues(parent, key.ParentColumns).Join(
            ListLostValues(child, key.Columns), lost => lost.Value, lost => lost.Value, (first, second) => (first.Row, second.Row))
        select pair;

    /// <summary>Looks for signs that the statements did not insert all of a table's new rows. Their keys cannot show that.</summary>
    /// <param name="returnedCount">The number of the table's rows that the statements reported.</param>
    /// <param name="reached">The tables that the statements can change themselves.</param>
    private static async Task<bool> MayHaveTriggerInsertsAsync(
        RowConnection connection, List<TableChange> changes, RowTable table, List<RowStatement> writers, int returnedCount, HashSet<string> reached)
    {
        if (writers.TrueForAll(statement => statement.ReturnsKeys && statement.Targets[0].Root == table.Root))
        {
            // A row that moves to another partition is also deleted.
            var partitions = changes.FindAll(change => change.Table.Root == table.Root);
            return partitions.Sum(change => change.Inserted + change.Updated) > returnedCount;
        }

        // A view's trigger may also write to a log that the view reads. Tables that inherit from one parent have the same columns.
        var isNamed = writers.Exists(statement => statement.Targets.Exists(target => target.Root == table.Root));
        var related = changes.FindAll(change => reached.Contains(change.Table.Name));
        if (!isNamed && related.Exists(change => change.Inserted < change.Rows.Count || !HaveSameColumns(change.Table, table)))
            return true;
        return (await TriggerCatalog.ReadAsync(connection, changes)).MayInsertInto(table.Root);
    }

    private static bool HaveSameColumns(RowTable first, RowTable second) =>
        first.Columns.Select(column => column.Name).SequenceEqual(second.Columns.Select(column => column.Name));

    private static IEnumerable<(RowChange Row, string Value)> ListLostValues(TableChange change, string[] names)
    {
        var columns = change.Table.FindPositions(names);
        return change.Rows.Where(row => columns.All(column => row.Old?[column] is not null) && columns.Any(row.HasChanged))
            .Select(row => (row, RowChange.Format(row.Old, columns)));
    }

    /// <summary>The text of some types depends on settings that differ between the statement and the capture.</summary>
    private static bool ReturnsComparableKeys(RowStatement statement, RowTable table) =>
        statement.ReturnsKeys && statement.Targets[0].Root == table.Root && table.Key.Length > 0 && statement.Targets[0].Key.SequenceEqual(table.Key)
        && table.FindPositions(table.Key).Select(column => table.Columns[column].Type.Split('(')[0])
            .All(type => type is "smallint" or "integer" or "bigint" or "numeric" or "uuid" or "text" or "character varying");

    private static TableChange MarkDerived(TableChange change, Func<RowChange, bool> isDerived) =>
        change with { Rows = [.. change.Rows.Select(row => row with { IsDerived = isDerived(row) })] };

    /// <summary>Rows that a foreign key ties to a direct row can only be restored together with it.</summary>
    private static List<TableChange> IncludeCascades(List<TableChange> changes)
    {
        var related = ListCascades(changes).SelectMany(pair => new[] { (From: pair.Parent, To: pair.Child), (From: pair.Child, To: pair.Parent) })
            .ToLookup(link => link.From, link => link.To);
        var direct = changes.SelectMany(change => change.Rows).Where(row => !row.IsDerived).ToHashSet();
        var pending = new Queue<RowChange>(direct);
        while (pending.TryDequeue(out var row))
        {
            foreach (var next in related[row].Where(direct.Add))
                pending.Enqueue(next);
        }

        return changes.ConvertAll(change => MarkDerived(change, row => !direct.Contains(row)));
    }
}
