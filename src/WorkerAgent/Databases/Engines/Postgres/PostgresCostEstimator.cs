using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Estimates PostgreSQL's schema changes from their form, and asks the catalog about types, casts and functions.</summary>
internal sealed class PostgresCostEstimator(CatalogReader catalog) : ISchemaCostEstimator
{
    // The exact size needs the weakest lock. If that would have to wait, the statistics stand in.
    private const string TableSql = """
        WITH RECURSIVE named AS (SELECT coalesce((SELECT indrelid FROM pg_catalog.pg_index WHERE indexrelid = r), r) AS oid FROM CAST(to_regclass($1) AS oid) r),
            tree AS (SELECT oid FROM named UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN tree ON inhparent = tree.oid
                JOIN pg_catalog.pg_class parent ON parent.oid = inhparent
                    AND (strpos($2, parent.relkind::text) > 0 OR (strpos($2, 'k') > 0 AND current_setting('server_version_num')::int >= 180000))),
            locked AS MATERIALIZED (SELECT relation FROM pg_catalog.pg_locks WHERE mode = 'AccessExclusiveLock' AND relation IS NOT NULL)
        SELECT (SELECT oid::regclass::text FROM named), array_agg(oid)::text,
            sum(CASE WHEN relkind = 'p' THEN 0 WHEN reltuples > 0 AND relpages > 0 AND oid NOT IN (SELECT relation FROM locked)
                THEN (reltuples / relpages * pg_relation_size(oid) / current_setting('block_size')::int)::bigint
                WHEN reltuples > 0 THEN reltuples::bigint ELSE pg_stat_get_live_tuples(oid) END),
            sum(CASE WHEN oid IN (SELECT relation FROM locked) THEN relpages * current_setting('block_size')::bigint
                ELSE coalesce(pg_total_relation_size(oid), 0) END),
            bool_and(relkind = 'v')::text
        FROM tree JOIN pg_catalog.pg_class USING (oid) HAVING count(*) > 0
        """;

    // The server cancels an autovacuum that is in the way.
    private const string BlockersSql = """
        SELECT coalesce('session ' || l.pid, 'a prepared transaction'), coalesce(min(usename::text), 'unknown user'), coalesce(min(state), ''),
            coalesce(extract(epoch FROM now() - min(xact_start)), 0)::bigint AS age
        FROM pg_catalog.pg_locks l LEFT JOIN pg_catalog.pg_stat_activity a USING (pid)
        WHERE granted AND relation = ANY ($1::oid[]) AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())
            AND mode <> ALL ($2::text[]) AND mode <> 'SIReadLock' AND (l.pid IS NULL OR (l.pid <> pg_backend_pid() AND usesysid IS NOT NULL))
        GROUP BY l.pid ORDER BY age DESC
        """;

    private const string VolatilitySql = """
        SELECT bool_or(provolatile = 'v')::text, bool_and(provolatile = 'v' AND lanname <> 'sql')::text
        FROM pg_catalog.pg_proc JOIN pg_catalog.pg_language l ON l.oid = prolang, parse_ident($1) parts
        WHERE proname = parts[cardinality(parts)] HAVING count(*) > 0
        """;

    private const string DomainSql = "SELECT 1 FROM pg_catalog.pg_type WHERE typtype = 'd' AND oid = to_regtype($1)";

    private const string ConversionSql = """
        SELECT was.typname::text, becomes.typname::text, atttypmod,
            coalesce((SELECT castmethod::text FROM pg_catalog.pg_cast WHERE castsource = was.oid AND casttarget = becomes.oid), '')
        FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_type was ON was.oid = atttypid, pg_catalog.pg_type becomes
        WHERE attrelid = to_regclass($1) AND attname = (parse_ident($2))[1] AND becomes.oid = to_regtype($3)
            AND 'd' NOT IN (was.typtype, becomes.typtype) AND 'A' NOT IN (was.typcategory, becomes.typcategory)
        """;

    // Without a rewrite, the server still validates the column's checks again, and keeps only plain indexes that need no other collation.
    private const string DependentsSql = """
        SELECT coalesce(bool_or((contype = 'c' AND convalidated) OR indexprs IS NOT NULL OR indpred IS NOT NULL OR NOT indisvalid OR relkind = 'I'
                OR (attcollation <> typcollation AND attcollation = ANY (indcollation))), false)::text,
            coalesce(bool_or(indexrelid IS NOT NULL OR contype = 'f'), false)::text
        FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_type t ON t.oid = atttypid
            JOIN pg_catalog.pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum
            LEFT JOIN pg_catalog.pg_constraint k ON classid = 'pg_constraint'::regclass AND k.oid = objid
            LEFT JOIN pg_catalog.pg_index ON indexrelid = CASE WHEN classid = 'pg_class'::regclass THEN objid WHEN contype <> 'f' THEN conindid END
            LEFT JOIN pg_catalog.pg_class i ON i.oid = indexrelid
        WHERE attrelid = ANY ($1::oid[]) AND attname = (parse_ident($2))[1]
        """;

    // The server needs no scan if a valid check rules out nulls. Whether a more complex one does so is for its planner to decide.
    private const string NotNullSql = """
        SELECT bool_and(attnotnull OR format('(%I IS NOT NULL)', attname) = ANY (checks))::text,
            bool_or(array_to_string(checks, ' ') LIKE '%NULL%')::text
        FROM pg_catalog.pg_attribute, LATERAL (SELECT ARRAY(
            SELECT pg_get_expr(conbin, conrelid) FROM pg_catalog.pg_constraint
            WHERE conrelid = attrelid AND contype = 'c' AND convalidated AND attnum = ANY (conkey))) valid (checks)
        WHERE attrelid = ANY ($1::oid[]) AND attname = (parse_ident($2))[1] HAVING count(*) > 0
        """;

    // The kinds of table whose children a statement reaches.
    private const string NoChildren = "";
    private const string Partitions = "p";
    private const string AllChildren = "prf";

    // From version 18, a new key also locks the tables that inherit.
    private const string ChildrenOfKey = "pk";

    /// <summary>What a type modifier adds to a length or precision.</summary>
    private const int ModifierOffset = 4;

    private static readonly SchemaCost Brief = new(TableWork.None, BlockedAccess.ReadsAndWrites);
    private static readonly SchemaCost Scan = new(TableWork.Scan, BlockedAccess.ReadsAndWrites);
    private static readonly SchemaCost Rewrite = new(TableWork.Rewrite, BlockedAccess.ReadsAndWrites);

    private static readonly string[] ColumnOptions =
        ["not", "null", "default", "constraint", "check", "unique", "primary", "references", "generated", "collate", "compression", "storage"];

    /// <summary>The columns whose type in the catalog is outdated after the statements so far.</summary>
    private readonly HashSet<string> _changedColumns = new(StringComparer.Ordinal);

    /// <summary>The new names of renamed tables, under which the catalog has nothing yet, or another table.</summary>
    private readonly HashSet<string> _newNames = new(StringComparer.Ordinal);

    /// <summary>The tables that have got an index or a constraint that the catalog lacks.</summary>
    private readonly HashSet<string> _extendedTables = new(StringComparer.Ordinal);

    private bool _hasDroppedConstraint;

    public async Task<List<TableImpact>> EstimateAsync(SchemaStatement statement, CancellationToken cancellationToken)
    {
        _hasDroppedConstraint |= statement.Actions.Exists(action => action.Words is ["drop", "constraint", ..]);
        List<TableImpact> tables = [];
        List<TableImpact> related = [];
        foreach (var name in statement.PartitionedTable is { } parent ? [parent] : statement.Tables)
        {
            if (await FindTableAsync(name, GetReach(statement, name), SchemaCost.Unknown, cancellationToken) is not { } table)
                continue;
            if (table.Rows >= 0)
                table = await EstimateTableAsync(statement, table, cancellationToken);
            tables.Add(table);
            related.AddRange(await new PostgresRelatedTableFinder(catalog).FindAsync(statement, name, table, cancellationToken)
                ?? [TableImpact.ForUnknownSize($"Tables related to {table.Name}", SchemaCost.Unknown)]);
        }

        foreach (var (name, cost) in ListOtherNames(statement))
        {
            if (await FindTableAsync(name, Partitions, cost, cancellationToken) is { } table)
                tables.Add(table);
        }

        related.RemoveAll(other => other.IsEmptiedByCascade && tables.Exists(table => table.Name == other.Name));
        foreach (var other in related.Take(TableImpact.MaxRelatedTables))
        {
            var size = other.Key == TableImpact.UnknownKey ? null : await FindTableAsync(other.Name, Partitions, other.Cost, cancellationToken);
            tables.Add(size is null ? other : other with { Rows = size.Rows, Bytes = size.Bytes, IsView = size.IsView });
        }

        if (related.Count > TableImpact.MaxRelatedTables)
            tables.Add(TableImpact.ForUnknownSize("More related tables", SchemaCost.Unknown));
        if (statement.Actions is [{ Words: ["rename", "to", var newName] }])
            _newNames.Add(newName.Trim('"'));
        return tables;
    }

    public async Task<List<string>?> ListBlockersAsync(CatalogReader monitor, TableImpact table, CancellationToken cancellationToken)
    {
        var compatible = new[] { table.Cost.Blocked, table.Awaited }.Max() switch
        {
            BlockedAccess.None => "{AccessShareLock,RowShareLock,RowExclusiveLock}",
            BlockedAccess.Writes => "{AccessShareLock,RowShareLock}",
            _ => "{}",
        };
        return (await monitor.TryQueryAsync(BlockersSql, 4, [table.Key, compatible], cancellationToken))?.ConvertAll(row => row[2].Length == 0
            ? $"It would wait for {row[0]}: {row[1]}."
            : $"It would wait for {row[0]}: {row[1]}, {row[2]} for {CatalogReader.FormatAge(row[3])}.");
    }

    /// <summary>Returns the tables that the statement names besides its own.</summary>
    private static IEnumerable<(string Name, SchemaCost Cost)> ListOtherNames(SchemaStatement statement) =>
        statement.ReferencedTables.Select(name => (name, new SchemaCost(TableWork.None, BlockedAccess.Writes))).Concat(
            statement.Actions.Where(action => action.Words is ["attach", "partition", _, ..])
                .Select(action => (action.Sources[2], SchemaCost.Unknown)));

    /// <summary>Indexes, keys and triggers extend to partitions, but not to tables that inherit.</summary>
    private static string GetReach(SchemaStatement statement, string table) => statement switch
    {
        { PartitionedTable: not null } => NoChildren,
        _ when statement.ExcludesChildren(table) && !statement.Actions.Exists(action => action.Words is ["drop", ..]) => NoChildren,
        { Words: ["truncate", ..] or ["drop", "table", ..] } => AllChildren,
        { Actions: [] } => Partitions,
        _ => statement.Actions.Select(action => action.Words switch
        {
            ["rename", "to", _] or ["owner", ..] or ["enable" or "disable" or "force", "row", ..] or ["set" or "reset", "(", ..] => NoChildren,
            ["add", "foreign" or "unique" or "exclude", ..] or ["add", "constraint", _, "foreign" or "unique" or "exclude", ..] => ChildrenOfKey,
            _ => AllChildren,
        }).MaxBy(kinds => kinds.Length)!,
    };

    private static BlockedAccess GetAwaited(string[] words) => words switch
    {
        ["drop" or "reindex", _, "concurrently", ..] => BlockedAccess.ReadsAndWrites,
        ["create", ..] when words.Contains("concurrently") => BlockedAccess.Writes,
        _ => BlockedAccess.None,
    };

    private static SchemaCost EstimateStatement(string[] words) => words switch
    {
        ["create", "index" or "unique", ..] => new(TableWork.Scan, words.Contains("concurrently") ? BlockedAccess.None : BlockedAccess.Writes),
        ["reindex", _, "concurrently", ..] => new(TableWork.Scan, BlockedAccess.None),
        ["create", "trigger", ..] => new(TableWork.None, BlockedAccess.Writes),
        ["drop", "index", "concurrently", ..] => new(TableWork.None, BlockedAccess.None),
        ["drop", ..] or ["truncate", ..] or ["create", "table" or "unlogged", ..] => Brief,
        ["vacuum", ..] when words.Any(word => word is "false" or "off" or "0") => SchemaCost.Unknown,
        ["vacuum" or "cluster", ..] => Rewrite,
        ["refresh", ..] when !words.Contains("concurrently") => Rewrite,
        _ => SchemaCost.Unknown,
    };

    private static SchemaCost EstimateConstraint(string[] words)
    {
        var work = words is [.., "not", "valid"] ? TableWork.None : TableWork.Scan;
        return words switch
        {
            ["foreign", ..] => new(work, BlockedAccess.Writes),
            ["unique", "using", "index", ..] => Brief,
            ["primary", "key", "using", ..] => SchemaCost.Unknown,
            _ => new(work, BlockedAccess.ReadsAndWrites),
        };
    }

    /// <summary>Returns whether every value that fits the old length or precision is stored the same way under the new one.</summary>
    private static bool IsWidening(string type, long modifier, long[] sizes) => (type, sizes) switch
    {
        ("varchar" or "numeric", []) => true,
        _ when modifier < 0 => sizes.Length == 0,
        ("varchar", [var length]) => length >= modifier - ModifierOffset,
        ("numeric", [var precision, ..]) =>
            precision >= (modifier - ModifierOffset) >> 16 && sizes.ElementAtOrDefault(1) == ((modifier - ModifierOffset) & 0xFFFF),
        _ => false,
    };

    /// <summary>Returns null if the table does not exist yet.</summary>
    private async Task<TableImpact?> FindTableAsync(string name, string reach, SchemaCost cost, CancellationToken cancellationToken)
    {
        if (_newNames.Contains(name.Split('.')[^1].Trim('"').ToLowerInvariant()))
            return TableImpact.ForUnknownSize(name, cost);
        return await catalog.TryQueryAsync(TableSql, 5, [name, reach], cancellationToken) switch
        {
            [[var found, var key, var rows, var bytes, var isView]] =>
                new(found, key, CatalogReader.ToNumber(rows), CatalogReader.ToNumber(bytes), cost) { IsView = isView == "true" },
            null => TableImpact.ForUnknownSize(name, cost),
            _ => null,
        };
    }

    private async Task<TableImpact> EstimateTableAsync(SchemaStatement statement, TableImpact table, CancellationToken cancellationToken)
    {
        var cost = statement.Actions.Count == 0 ? EstimateStatement(statement.Words) : new(TableWork.None, BlockedAccess.None);
        foreach (var action in statement.Actions)
            cost = cost.Add(await EstimateActionAsync(table, action, cancellationToken));
        if (statement.Words is ["create", "index" or "unique", ..] || statement.Words.Any(word => word is "check" or "validate"))
            _extendedTables.Add(table.Name);
        return table with { Cost = cost, Awaited = GetAwaited(statement.Words) };
    }

    private async Task<SchemaCost> EstimateActionAsync(TableImpact table, SqlClause action, CancellationToken cancellationToken)
    {
        var operand = action.Words.Length > 1 ? action.From(1).Skip("column", "if", "not", "exists") : action;
        if (action.Words is ["rename" or "drop" or "add", ..])
            _changedColumns.UnionWith(operand.Words.Take(action.Words[0] == "rename" ? 3 : 1).Select(column => $"{table.Name} {column}"));
        return action.Words switch
        {
            ["add", "constraint", _, .. var constraint] => EstimateConstraint(constraint),
            ["add", "check" or "foreign" or "unique" or "primary" or "exclude", ..] => EstimateConstraint(action.Words[1..]),
            ["add", ..] when operand.Words.Length > 1 => await EstimateNewColumnAsync(operand.From(1), cancellationToken),
            ["drop" or "rename" or "owner", ..] or ["enable" or "disable" or "force", "row", ..] => Brief,
            ["validate", ..] => new(TableWork.Scan, BlockedAccess.None),
            ["set" or "reset", "(", ..] when !action.Words.Contains("user_catalog_table") => new(TableWork.None, BlockedAccess.None),
            ["alter", ..] => operand.Words switch
            {
                [_, "set" or "drop", "default", ..] or [_, "drop", "not", "null"] => Brief,
                [_, "set", "not", "null"] => await EstimateNotNullAsync(table, operand, cancellationToken),
                [_, "set", "statistics", ..] => new(TableWork.None, BlockedAccess.None),
                [_, "type", _, ..] or [_, "set", "data", "type", _, ..] => await EstimateTypeChangeAsync(table, operand, cancellationToken),
                _ => SchemaCost.Unknown,
            },
            _ => SchemaCost.Unknown,
        };
    }

    /// <param name="definition">The type and its options.</param>
    private async Task<SchemaCost> EstimateNewColumnAsync(SqlClause definition, CancellationToken cancellationToken)
    {
        var words = definition.Words;
        if (words[0] is "serial" or "bigserial" or "smallserial" or "serial2" or "serial4" or "serial8")
            return Rewrite;
        if (words.Contains("generated"))
            return words.Contains("stored") || words.Contains("identity") ? Rewrite : SchemaCost.Unknown;

        var type = string.Join(' ', definition.Before(ColumnOptions).Sources);
        if (await catalog.TryQueryAsync(DomainSql, 1, [type], cancellationToken) is not [])
            return SchemaCost.Unknown;

        var hasDefault = words.Contains("default");
        var isChecked = words.Any(word => word is "check" or "unique" or "primary") || (hasDefault && words.Contains("references"));
        var cost = isChecked ? Scan : Brief;
        var value = definition.From(hasDefault ? Array.IndexOf(words, "default") : words.Length).Before("check", "references", "constraint");
        foreach (var (name, _) in value.Sources.Zip(value.Words.Skip(1)).Where(pair => pair.Second == "(" && pair.First is [>= 'A' or '"', ..]))
        {
            // The server can inline a function that is written in SQL, and then finds that it is stable after all.
            cost = cost.Add(await catalog.TryQueryAsync(VolatilitySql, 2, [name], cancellationToken) switch
            {
                [] or [["false", _]] => Brief,
                [[_, "true"]] => Rewrite,
                _ => SchemaCost.Unknown,
            });
        }

        return cost;
    }

    private async Task<SchemaCost> EstimateNotNullAsync(TableImpact table, SqlClause change, CancellationToken cancellationToken)
    {
        if (_changedColumns.Contains($"{table.Name} {change.Words[0]}"))
            return Scan;
        return await catalog.TryQueryAsync(NotNullSql, 2, [table.Key, change.Sources[0]], cancellationToken) switch
        {
            [["true", _]] when !_hasDroppedConstraint => Brief,
            [] or [[_, "false"]] when !_extendedTables.Contains(table.Name) => Scan,
            _ => SchemaCost.Unknown,
        };
    }

    /// <summary>Estimates a new type under which the stored values stay as they are.</summary>
    /// <param name="hasSameOperators">Whether the column's indexes and foreign keys certainly compare its values as before.</param>
    private async Task<SchemaCost> EstimateRelabelingAsync(
        TableImpact table, string column, bool hasSameOperators, CancellationToken cancellationToken) =>
        await catalog.TryQueryAsync(DependentsSql, 2, [table.Key, column], cancellationToken) switch
        {
            [["true", _]] => Scan,
            [[_, var hasKeys]] when (hasSameOperators || hasKeys == "false") && !_extendedTables.Contains(table.Name) => Brief,
            _ => SchemaCost.Unknown,
        };

    /// <param name="change">The column and what follows it.</param>
    private async Task<SchemaCost> EstimateTypeChangeAsync(TableImpact table, SqlClause change, CancellationToken cancellationToken)
    {
        var rest = change.From(1).Skip("set", "data", "type");
        var type = rest.Before("using", "collate");
        var conversion = rest.Words[type.Words.Length..];
        var isPlain = conversion.Length == 0 || conversion.SequenceEqual(["using", change.Words[0]])
            || conversion.SequenceEqual(["using", change.Words[0], "::", .. type.Words]);
        if (!_changedColumns.Add($"{table.Name} {change.Words[0]}") || conversion is ["collate", ..])
            return SchemaCost.Unknown;

        var column = change.Sources[0];
        var rows = await catalog.TryQueryAsync(ConversionSql, 4, [table.Name, column, string.Join(' ', type.Sources)], cancellationToken);
        if (rows is not [[var oldType, var newType, var modifier, var castMethod]])
            return SchemaCost.Unknown;

        long[] sizes = [.. type.Words.Where(word => word.All(char.IsAsciiDigit)).Select(word => long.Parse(word, CultureInfo.InvariantCulture))];
        var cost = EstimateConversion(oldType, newType, modifier, castMethod, sizes, isPlain);
        var hasSameOperators = oldType == newType || (oldType, newType) is ("varchar" or "text", "varchar" or "text");
        return cost == Brief ? await EstimateRelabelingAsync(table, column, hasSameOperators, cancellationToken) : cost;
    }

    private static SchemaCost EstimateConversion(string oldType, string newType, string modifier, string castMethod, long[] sizes, bool isPlain)
    {
        if (oldType == newType)
        {
            if (!isPlain || oldType is not ("varchar" or "numeric"))
                return isPlain && sizes.Length == 0 && modifier == "-1" ? Brief : SchemaCost.Unknown;
            return IsWidening(oldType, CatalogReader.ToNumber(modifier), sizes) ? Brief : Rewrite;
        }

        // Between the two kinds of timestamp, the session's time zone decides.
        if (oldType.StartsWith("timestamp", StringComparison.Ordinal) && newType.StartsWith("timestamp", StringComparison.Ordinal))
            return SchemaCost.Unknown;
        if (castMethod != "b")
            return Rewrite;
        return (isPlain, sizes.Length == 0 && newType is not ("bpchar" or "bit")) switch
        {
            (true, true) => Brief,
            (true, false) => Rewrite,
            _ => SchemaCost.Unknown,
        };
    }
}
