using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Estimates the schema changes of InnoDB tables from their form, for MariaDB 10.4, MySQL 8.0.29 and later versions.</summary>
/// <param name="engineCatalog">A session of the user who may read InnoDB's own tables, which takes the PROCESS privilege.</param>
internal sealed class MySqlCostEstimator(CatalogReader catalog, CatalogReader engineCatalog) : ISchemaCostEstimator
{
    private const string Selection = "table_schema = coalesce(nullif(?, ''), database()) AND table_name = ?";

    private const string TableSql = $"""
        SELECT table_schema, coalesce(table_rows, 0), coalesce(data_length + index_length, 0), version(),
            coalesce(engine = 'InnoDB' AND row_format IN ('Dynamic', 'Compact') AND create_options NOT LIKE '%partitioned%', 0)
        FROM information_schema.tables WHERE {Selection}
        """;

    private const string ColumnsSql =
        $"SELECT lower(column_name), lower(data_type), coalesce(character_maximum_length, 0), lower(extra) FROM information_schema.columns WHERE {Selection}";

    private const string IndexesSql = $"SELECT index_name, lower(coalesce(column_name, '')), index_type FROM information_schema.statistics WHERE {Selection}";

    private const string RelatedSql = """
        SELECT DISTINCT referenced_table_schema, referenced_table_name, lower(constraint_name) FROM information_schema.key_column_usage
        WHERE table_schema = ? AND table_name = ? AND referenced_table_name IS NOT NULL
        UNION SELECT table_schema, table_name, '' FROM information_schema.key_column_usage
        WHERE referenced_table_schema = ? AND referenced_table_name = ?
        """;

    private const string RowVersionsSql = "SELECT total_row_versions FROM information_schema.innodb_tables WHERE name = ?";

    private const string HasLockTableSql =
        "SELECT 1 FROM performance_schema.setup_instruments WHERE name = 'wait/lock/metadata/sql/mdl' AND enabled = 'YES' AND @@performance_schema";

    private const string LockHoldersSql = """
        SELECT DISTINCT processlist_id, coalesce(processlist_user, 'unknown user'), coalesce(processlist_command, ''), coalesce(processlist_time, 0)
        FROM performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id
        WHERE object_type = 'TABLE' AND concat(object_schema, '.', object_name) = ? AND lock_status = 'GRANTED' AND processlist_id <> connection_id()
            AND lock_type <> ?
        ORDER BY 4 DESC
        """;

    private const string TransactionsSql = """
        SELECT id, user, command, timestampdiff(SECOND, trx_started, now())
        FROM information_schema.innodb_trx JOIN information_schema.processlist ON id = trx_mysql_thread_id
        WHERE id <> connection_id() AND trx_started < now() - INTERVAL ? SECOND ORDER BY trx_started
        """;

    /// <summary>Without the table of locks, younger transactions are left out, because any busy server has some.</summary>
    private const string MinTransactionSeconds = "1";

    private static readonly SchemaCost Instant = new(TableWork.None, BlockedAccess.None);
    private static readonly SchemaCost IndexBuild = new(TableWork.Scan, BlockedAccess.None);
    private static readonly SchemaCost Rebuild = new(TableWork.Rewrite, BlockedAccess.None);
    private static readonly SchemaCost Copy = new(TableWork.Rewrite, BlockedAccess.Writes);

    private static readonly SchemaCost RelatedLock = new(TableWork.None, BlockedAccess.Unknown);

    private static readonly string[] PlainTypes =
        ["tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "varchar", "text", "mediumtext", "longtext", "date", "datetime"];

    private static readonly string[] CostlyColumnOptions = ["auto_increment", "serial", "as", "unique", "primary", "key", "references", "check"];

    private readonly HashSet<string> _changedColumns = new(StringComparer.Ordinal);

    /// <summary>The row versions of each table after the statements so far.</summary>
    private readonly Dictionary<string, long> _rowVersions = new(StringComparer.Ordinal);

    public async Task<List<TableImpact>> EstimateAsync(SchemaStatement statement, CancellationToken cancellationToken)
    {
        // MySQL would otherwise report sizes that are up to a day old.
        await catalog.TryQueryAsync("/*!80000 SET SESSION information_schema_stats_expiry = 0 */", 1, [], cancellationToken);
        List<TableImpact> tables = [];
        List<ImmutableArray<string>> related = [.. statement.ReferencedTables.Select(SplitName)];
        foreach (var written in statement.Tables)
        {
            var name = SplitName(written);
            var found = await catalog.TryQueryAsync(TableSql, 5, name, cancellationToken);
            if (found is not [[var schema, var rows, var bytes, var version, var isPlain]])
                continue;

            var columns = await catalog.TryQueryAsync(ColumnsSql, 4, name, cancellationToken) ?? [];
            var indexes = await catalog.TryQueryAsync(IndexesSql, 3, name, cancellationToken) ?? [];
            var table = new TableFacts($"{schema}.{name[1]}", columns, indexes);
            var estimate = Estimate(statement, table);
            // A table's keys decide only whether a change can avoid a copy.
            var isKnown = IsChangeOfMetadata(statement) || (isPlain == "1" && (table.IsOrdinary || estimate == Copy));
            var cost = isKnown ? AdjustForVersion(estimate, version) : SchemaCost.Unknown;
            if (!IsMariaDb(version))
                cost = await CountRowVersionAsync(statement, [schema, name[1]], version, cost, cancellationToken);
            tables.Add(new(name[1], table.Key, CatalogReader.ToNumber(rows), CatalogReader.ToNumber(bytes), cost));

            var keys = await catalog.TryQueryAsync(RelatedSql, 3, [schema, name[1], schema, name[1]], cancellationToken);
            if (keys is null)
                tables.Add(TableImpact.ForUnknownSize($"Tables related to {name[1]}", SchemaCost.Unknown));
            related.AddRange((keys ?? []).Where(key => LocksRelated(statement, key[2], IsMariaDb(version)))
                .Select(key => ImmutableArray.Create(key[0], key[1])));
        }

        foreach (var name in related.Take(TableImpact.MaxRelatedTables))
            await AddRelatedAsync(tables, name, cancellationToken);
        if (related.Count > TableImpact.MaxRelatedTables)
            tables.Add(TableImpact.ForUnknownSize("More related tables", SchemaCost.Unknown));
        return tables;
    }

    public async Task<List<string>?> ListBlockersAsync(CatalogReader monitor, TableImpact table, CancellationToken cancellationToken)
    {
        var ignored = table.Awaited == BlockedAccess.Writes ? "SHARED_READ" : "";
        if (await monitor.TryQueryAsync(HasLockTableSql, 1, [], cancellationToken) is [_]
            && await monitor.TryQueryAsync(LockHoldersSql, 4, [table.Key, ignored], cancellationToken) is { } holders)
            return holders.ConvertAll(row => $"It would wait for session {row[0]}: {row[1]}, {row[2]} for {CatalogReader.FormatAge(row[3])}.");

        return (await monitor.TryQueryAsync(TransactionsSql, 4, [MinTransactionSeconds], cancellationToken))?.ConvertAll(row =>
            $"It would wait for session {row[0]} if that has used the table: {row[1]}, {row[2]}, in a transaction for {CatalogReader.FormatAge(row[3])}.");
    }

    private static bool IsChangeOfMetadata(SchemaStatement statement) => statement.Words is ["create", "trigger", ..] or ["rename", "table", ..];

    private static bool IsMariaDb(string version) => version.Contains("MariaDB", StringComparison.OrdinalIgnoreCase);

    private static ImmutableArray<string> SplitName(string written) =>
        written.Split('.', 2) is [var schema, var name] ? [schema.Trim('`'), name.Trim('`')] : ["", written.Trim('`')];

    /// <summary>Returns a name as InnoDB stores it. Other scripts have their own encoding, so that a lookup finds nothing.</summary>
    private static string ToFileName(string name) => string.Concat(name.Select(character =>
        char.IsAsciiLetterOrDigit(character) || character == '_' ? character.ToString() : FormattableString.Invariant($"@{(int)character:x4}")));

    /// <summary>MySQL locks a table's children for any change, and a parent only if the key to it changes. MariaDB locks both.</summary>
    /// <param name="parentKey">The name of the key to the other table, or empty if that is a child.</param>
    private static bool LocksRelated(SchemaStatement statement, string parentKey, bool isMariaDb) => statement.Words switch
    {
        ["create", "trigger", ..] => false,
        _ when isMariaDb || parentKey.Length == 0 => true,
        ["drop" or "rename", "table", ..] => true,
        _ => statement.Actions.Exists(action => action.Words is ["rename", not ("column" or "index" or "key"), ..]
            || (action.Words is ["drop", "foreign" or "constraint", .., var name] && name.Trim('`') == parentKey)),
    };

    private static SchemaCost AdjustForVersion(SchemaCost cost, string text)
    {
        var isMariaDb = IsMariaDb(text);
        if (!Version.TryParse(text.Split('-')[0], out var version) || version < (isMariaDb ? new Version(10, 4) : new Version(8, 0, 29)))
            return SchemaCost.Unknown;

        // From this version, MariaDB allows writes during most copies.
        return cost == Copy && isMariaDb && version >= new Version(11, 2) ? cost with { Blocked = BlockedAccess.Unknown } : cost;
    }

    private static SchemaCost EstimateIndex(string[] words, TableFacts table)
    {
        // MariaDB enforces a unique key on long text through a hidden column.
        var hasLongText = words.Any(word => table.FindColumn(word) is [_, var type, var length, _]
            && (type.EndsWith("text", StringComparison.Ordinal) || type.EndsWith("blob", StringComparison.Ordinal) || length.Length > 3));
        var isSpecial = words.Any(word => word is "fulltext" or "spatial" or "hash") || words.Zip(words.Skip(1)).Contains(("(", "("));
        return isSpecial || (words.Contains("unique") && hasLongText) ? SchemaCost.Unknown : IndexBuild;
    }

    /// <summary>Adds a table at the other end of a foreign key. MariaDB waits only for its writers.</summary>
    private async Task AddRelatedAsync(List<TableImpact> tables, ImmutableArray<string> name, CancellationToken cancellationToken)
    {
        if (await catalog.TryQueryAsync(TableSql, 5, name, cancellationToken) is not [[var schema, var rows, var bytes, var version, _]])
        {
            // The catalog hides a table on which the user has no privilege.
            if (name[0].Length > 0)
                tables.Add(TableImpact.ForUnknownSize(name[1], RelatedLock));
            return;
        }

        var key = $"{schema}.{name[1]}";
        var awaited = IsMariaDb(version) ? BlockedAccess.Writes : BlockedAccess.None;
        if (!tables.Exists(table => table.Key == key))
            tables.Add(new(name[1], key, CatalogReader.ToNumber(rows), CatalogReader.ToNumber(bytes), RelatedLock) { Awaited = awaited });
    }

    /// <summary>Each instant change of MySQL's columns takes a row version. When none is left, the server rebuilds the table instead.</summary>
    private async Task<SchemaCost> CountRowVersionAsync(
        SchemaStatement statement, ImmutableArray<string> name, string version, SchemaCost cost, CancellationToken cancellationToken)
    {
        var file = $"{ToFileName(name[0])}/{ToFileName(name[1])}";
        if (cost.Work == TableWork.Rewrite || statement.Words is ["truncate", ..])
            _rowVersions[file] = 0;
        if (cost != Instant || !statement.Actions.Exists(action => action.Words is ["add" or "drop", not ("index" or "key"), ..]))
            return cost;

        if (!_rowVersions.TryGetValue(file, out var used))
        {
            if (await engineCatalog.TryQueryAsync(RowVersionsSql, 1, [file], cancellationToken) is not [[var stored]])
                return SchemaCost.Unknown;
            used = CatalogReader.ToNumber(stored);
        }

        var isExhausted = used >= (Version.Parse(version.Split('-')[0]) >= new Version(9, 1) ? 255 : 64);
        _rowVersions[file] = isExhausted ? 0 : used + 1;
        return isExhausted ? Rebuild : cost;
    }

    private SchemaCost Estimate(SchemaStatement statement, TableFacts table)
    {
        if (IsChangeOfMetadata(statement))
            return Instant;

        var words = statement.Words.Where(word => word != "=").ToList();
        var options = words.Zip(words.Skip(1)).ToList();
        if (options.Exists(option => option is ("lock", "shared" or "exclusive") or ("algorithm", "inplace")) && !IsIndexStatement(statement))
            return SchemaCost.Unknown;
        if (options.Contains(("algorithm", "copy")))
            return Copy;

        var costs = statement.Words switch
        {
            ["create", ..] => [EstimateIndex(statement.Words, table)],
            ["drop", "index", "primary" or "`primary`", ..] => [SchemaCost.Unknown],
            ["drop" or "truncate", ..] => [Instant],
            ["optimize", ..] => [Rebuild],
            _ => statement.Actions.Where(action => action.Words is not ["algorithm" or "lock", ..])
                .Select(action => EstimateAction(action, table)).Distinct().ToList(),
        };
        if (costs.Contains(Copy))
            return Copy;

        // Parts that are cheap alone can need a rebuild together.
        var kinds = statement.Actions.Select(action => action.Words is [_, "index" or "key" or "unique" or "constraint", ..]).Distinct();
        var isLocked = options.Exists(option => option is ("lock", "shared" or "exclusive"));
        return costs is [var only] && !isLocked && (kinds.Count() <= 1 || IsIndexStatement(statement)) ? only : SchemaCost.Unknown;

        static bool IsIndexStatement(SchemaStatement statement) => statement.Actions.TrueForAll(action =>
            action.Words is ["algorithm" or "lock", ..] or ["add" or "drop", "index" or "key" or "unique", ..]);
    }

    private SchemaCost EstimateAction(SqlClause action, TableFacts table)
    {
        var operand = action.Words.Length > 1 ? action.From(1).Skip("column", "if", "not", "exists").Words : [];
        return action.Words switch
        {
            ["add", "index" or "key" or "unique", ..] or ["add", "constraint", _, "unique", ..] => EstimateIndex(action.Words, table),
            ["add", "primary" or "foreign" or "constraint" or "check" or "fulltext" or "spatial" or "partition" or "system" or "period", ..] =>
                SchemaCost.Unknown,
            ["add", ..] when operand is [not "(", _, ..] && !operand.Any(CostlyColumnOptions.Contains) => HasComputedDefault(operand)
                ? SchemaCost.Unknown
                : Instant,
            ["drop", "index" or "key", not ("primary" or "`primary`"), ..] or ["rename", "column" or "index" or "key" or "to", ..] => Instant,
            ["drop", ..] when operand is [var name] && table.FindColumn(name) is [var column, ..] && !table.Indexes.Exists(row => row[1] == column) =>
                Instant,
            ["alter", ..] when operand is [_, "set" or "drop", "default", ..] && !HasComputedDefault(operand) => Instant,
            ["modify", ..] when operand is [var name, .. var definition] => EstimateTypeChange(table, name, definition),
            ["change", ..] when operand is [var name, _, .. var definition] => EstimateTypeChange(table, name, definition),
            ["force"] or ["engine", "innodb"] or ["engine", "=", "innodb"] => Rebuild,
            _ => SchemaCost.Unknown,
        };

        static bool HasComputedDefault(string[] words) => words.SkipWhile(word => word != "default").Any(word => word is "(" or "current_timestamp");
    }

    private SchemaCost EstimateTypeChange(TableFacts table, string name, string[] definition)
    {
        if (!_changedColumns.Add($"{table.Key} {name}") || definition.Length == 0 || table.FindColumn(name) is not [_, var oldType, var oldLength, _])
            return SchemaCost.Unknown;

        var newType = definition[0] switch { "integer" => "int", "numeric" => "decimal", var other => other };
        if (!PlainTypes.Contains(oldType) || !PlainTypes.Contains(newType))
            return SchemaCost.Unknown;

        var isShortened = definition is ["varchar", "(", var text, ..] && long.TryParse(text, CultureInfo.InvariantCulture, out var length)
            && length < CatalogReader.ToNumber(oldLength);
        return oldType != newType || isShortened ? Copy : SchemaCost.Unknown;
    }

    private sealed record TableFacts(string Key, List<string[]> Columns, List<string[]> Indexes)
    {
        /// <summary>Whether the table has a primary key, and neither special indexes nor generated columns.</summary>
        internal bool IsOrdinary => Indexes.Exists(row => row[0] == "PRIMARY") && Indexes.TrueForAll(row => row is [_, not "", "BTREE"])
            && !Columns.Exists(row => row[3].Contains(" generated", StringComparison.Ordinal));

        internal string[]? FindColumn(string name) => Columns.Find(row => row[0] == name.Trim('`'));
    }
}
