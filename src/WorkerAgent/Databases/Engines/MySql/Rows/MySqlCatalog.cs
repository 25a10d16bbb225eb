using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Reads table definitions, and refuses whatever a rollback or an undo might not reverse. It needs no further privilege.</summary>
/// <param name="refusesUnseenCascades">Whether a <see cref="UnseenCascade.Known"/> cascade is an error, and not just a warning.</param>
internal sealed class MySqlCatalog(MySqlRowConnection connection, bool refusesUnseenCascades = false)
{
    private const string CountOpenedSql = "SHOW SESSION STATUS WHERE variable_name IN ('Table_open_cache_hits', 'Table_open_cache_misses')";

    private readonly Dictionary<(string Schema, string Table), MySqlTable> _tables = [];
    private readonly HashSet<(string Table, string Event)> _checkedEvents = [];
    private readonly Dictionary<(string Table, string Event), UnseenCascade> _hiddenKeys = [];
    private readonly HashSet<string> _checkedNames = new(StringComparer.Ordinal);
    private readonly MySqlForeignKeyReader _foreignKeys = new(connection);

    internal async Task<MySqlTable> ReadAsync(string schema, string name)
    {
        if (_tables.TryGetValue((schema, name), out var known))
            return known;
        var quoted = $"{MySqlTable.Quote(schema)}.{MySqlTable.Quote(name)}";
        var displayed = MySqlTable.FormatName(schema, name);
        var filter = $"table_schema = {MySqlValueCodec.FormatText(schema)} AND table_name = {MySqlValueCodec.FormatText(name)}";
        // The first query fails unless every column is readable, and keeps the definition from changing until the transaction ends.
        var kinds = await connection.QueryTextAsync($"SELECT * FROM {quoted} LIMIT 0; SELECT table_type, engine FROM information_schema.tables WHERE {filter}");
        if (kinds is not [["BASE TABLE", "InnoDB"]])
            throw new RowChangeException($"{displayed} is not a plain InnoDB table");
        var columns = await connection.QueryTextAsync($"""
            SELECT column_name, LOWER(data_type), character_set_name, column_type, LOWER(extra), datetime_precision, column_default
            FROM information_schema.columns WHERE {filter} ORDER BY ordinal_position
            """);
        var indexed = await connection.QueryTextAsync(
            $"SELECT index_name, column_name, non_unique FROM information_schema.statistics WHERE {filter} ORDER BY seq_in_index");
        var indexes = indexed.Where(row => row[2] == "0").ToLookup(row => row[0]!, row => row[1] ?? "", StringComparer.Ordinal);
        if (!indexes.Contains("PRIMARY"))
            throw new RowChangeException($"{displayed} has no primary key");
        var definition = new RowTable(displayed, displayed, [.. columns.Select(ToDefinition)], [.. indexes["PRIMARY"]], []);
        var keys = indexes.Select(definition.FindPositions).Where(key => !key.Contains(-1));
        var (cascades, isComplete) = await _foreignKeys.ReadAsync(definition);
        return _tables[(schema, name)] = new(quoted, definition, [.. columns.Select(ToColumn)], [.. keys], cascades)
        {
            MayHaveHiddenCascades = !isComplete,
            IndexedColumns = definition.FindPositions(indexed.Select(row => row[1] ?? "")),
        };
    }

    /// <summary>Throws if a trigger fires for one of the events, such as <c>UPDATE</c>. It also looks for their hidden foreign keys.</summary>
    internal async Task RefuseTriggersAsync(MySqlTable table, params string[] events)
    {
        var pending = events.Where(each => _checkedEvents.Add((table.Name, each))).ToList();
        if (pending.Count == 0)
            return;
        var (schema, name) = MySqlTable.ParseName(table.Name);
        var visible = await connection.QueryTextAsync($"""
            SELECT event_manipulation FROM information_schema.triggers
            WHERE event_object_schema = {MySqlValueCodec.FormatText(schema)} AND event_object_table = {MySqlValueCodec.FormatText(name)}
            """);
        if (visible.Exists(row => pending.Contains(row[0]!)))
            throw new RowChangeException($"{table.Name} has a trigger");
        foreach (var each in pending)
            await RefuseHiddenEffectsAsync(table, each);
    }

    /// <summary>
    /// Throws if deleting the rows, or changing the given columns in them, would make a foreign key change other rows. Returns what cannot be
    /// ruled out. <see cref="RefuseTriggersAsync"/> must have checked the event.
    /// </summary>
    internal async Task<UnseenCascade> RefuseCascadesAsync(MySqlTable table, List<string?[]> rows, int[]? changedColumns)
    {
        // A foreign key can refer only to indexed columns.
        if (rows.Count == 0 || changedColumns?.Intersect(table.IndexedColumns).Any() == false)
            return UnseenCascade.None;
        var unseen = _hiddenKeys[(table.Name, changedColumns is null ? "DELETE" : "UPDATE")];
        var cascades = table.Cascades
            .Where(cascade => changedColumns is null ? cascade.OnDelete : cascade.OnUpdate && cascade.Referenced.Intersect(changedColumns).Any());
        foreach (var cascade in cascades)
        {
            var isUsed = await connection.HasReferringRowsAsync(table, cascade, rows);
            if (isUsed == true)
                throw new RowChangeException($"a foreign key would also change rows of {cascade.Child.Replace("`", "", StringComparison.Ordinal)}");
            if (isUsed is null)
                unseen = UnseenCascade.Known;
        }

        if (unseen == UnseenCascade.Known && refusesUnseenCascades)
            throw RowChangeException.ForUnseenCascade([table.Name]);
        return unseen;
    }

    /// <summary>Throws if the statement names a view or a stored function, whose code could write anywhere.</summary>
    internal async Task RefuseStoredCodeAsync(string sql)
    {
        var names = string.Join(", ", SqlStatementAnalyzer.ListNames(sql, MySqlEngine.Instance)
            .Select(name => (name.Contains('.', StringComparison.Ordinal) ? name : $"{connection.Schema}.{name}").ToLowerInvariant())
            .Where(_checkedNames.Add).Select(MySqlValueCodec.FormatText));
        if (names.Length == 0)
            return;
        var found = await connection.QueryTextAsync($"""
            SELECT 'view', table_name FROM information_schema.tables
            WHERE table_type = 'VIEW' AND LOWER(CONVERT(CONCAT(table_schema, '.', table_name) USING utf8mb4)) IN ({names});
            SELECT 'function', routine_name FROM information_schema.routines
            WHERE routine_type = 'FUNCTION' AND LOWER(CONVERT(CONCAT(routine_schema, '.', routine_name) USING utf8mb4)) IN ({names})
            """);
        if (found is [var first, ..])
            throw new RowChangeException($"it may use the {first[0]} {first[1]}, whose effects a rollback might not remove");
    }

    private static RowColumn ToDefinition(string?[] row)
    {
        var isTime = row[1] is "date" or "time" or "datetime" or "timestamp";
        var type = isTime ? $"{row[1]}({row[5] ?? "0"})" : $"{row[3]} {row[2]}".TrimEnd();
        var isComputed = HasExtra(row, "virtual") || HasExtra(row, "stored");
        return new(row[0]!, type, isTime, isComputed, HasExtra(row, "auto_increment") || row[6]?.Contains('(', StringComparison.Ordinal) == true);
    }

    private static MySqlColumn ToColumn(string?[] row) =>
        new(row[0]!, new(row[1]!, row[2]), HasExtra(row, "auto_increment"), HasExtra(row, "on update"), HasExtra(row, "invisible"))
        {
            HasSequence = row[6]?.Contains("nextval(", StringComparison.OrdinalIgnoreCase) == true,
        };

    private static bool HasExtra(string?[] row, string text) => row[4]?.Contains(text, StringComparison.Ordinal) == true;

    /// <summary>
    /// MySQL shows triggers only to users who may create them, and MariaDB hides the foreign keys of other users' tables. However, a
    /// statement opens all of those tables even if it matches no row, and the session counts them.
    /// </summary>
    private async Task RefuseHiddenEffectsAsync(MySqlTable table, string triggerEvent)
    {
        var column = table.Columns[table.WritableColumns.Except(table.Key).DefaultIfEmpty(table.Key[0]).First()].QuotedName;
        var empty = triggerEvent switch
        {
            "UPDATE" => $"UPDATE {table.QuotedName} SET {column} = {column} WHERE FALSE LIMIT 1",
            "DELETE" => $"DELETE FROM {table.QuotedName} WHERE FALSE LIMIT 1",
            _ => $"INSERT IGNORE INTO {table.QuotedName} ({column}) SELECT NULL FROM DUAL WHERE FALSE",
        };
        var alone = await CountOpenedTablesAsync($"SELECT 1 FROM {table.QuotedName} WHERE FALSE");
        if (alone == 0)
            throw new RowChangeException($"the server does not tell whether {table.Name} has triggers");
        await connection.ExecuteAsync("SET @cavra_checks = @@foreign_key_checks, foreign_key_checks = 0");
        var hasTrigger = !connection.IsMariaDb && await CountOpenedTablesAsync(empty) > alone;
        await connection.ExecuteAsync("SET foreign_key_checks = @cavra_checks");
        if (hasTrigger)
            throw new RowChangeException($"{table.Name} has a trigger");
        // This also proves the privilege that the undo needs.
        var others = await CountOpenedTablesAsync(empty) - alone;
        if (triggerEvent != "INSERT")
            _hiddenKeys[(table.Name, triggerEvent)] = await FindHiddenKeysAsync(table, triggerEvent == "DELETE", others);
    }

    /// <param name="opened">How many other tables the statement opens. Only MariaDB opens exactly those that it can change.</param>
    private async Task<UnseenCascade> FindHiddenKeysAsync(MySqlTable table, bool isDelete, long opened)
    {
        if (!table.MayHaveHiddenCascades)
            return UnseenCascade.None;
        if (!connection.IsMariaDb)
            return UnseenCascade.Possible;
        if (opened == 0)
            return UnseenCascade.None;
        if (isDelete && !table.Cascades.Exists(cascade => cascade.OnDelete))
            return UnseenCascade.Known;
        // The surplus can also come from the triggers and keys of a visible table, or from a key to other columns.
        return opened > await _foreignKeys.CountReachedTablesAsync(table, isDelete) ? UnseenCascade.Possible : UnseenCascade.None;
    }

    /// <summary>The first execution also opens the tables that hold the definitions.</summary>
    private async Task<long> CountOpenedTablesAsync(string statement)
    {
        try
        {
            var rows = await connection.QueryTextAsync($"{statement}; {CountOpenedSql}; {statement}; {CountOpenedSql}");
            var counts = rows.ConvertAll(row => long.Parse(row[1]!, CultureInfo.InvariantCulture));
            return counts is [var hits, var misses, var laterHits, var laterMisses] ? laterHits + laterMisses - hits - misses : 0;
        }
        catch (MySqlException error) when (error.Number == 1785)
        {
            // With GTIDs, the server rejects a trigger that writes to a table without transactions.
            return long.MaxValue;
        }
    }
}
