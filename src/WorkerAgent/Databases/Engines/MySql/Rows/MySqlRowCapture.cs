using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>
/// Runs one statement, and finds the rows that it changed by reading them before and after (ADR 52). Those rows must add up to the server's own
/// count, or else the result is not used.
/// </summary>
internal sealed class MySqlRowCapture
{
    private readonly MySqlRowConnection _connection;
    private readonly MySqlCatalog _catalog;
    private readonly SqlStatement _statement;
    private readonly MySqlChangeSyntax _syntax;
    private readonly MySqlTable _table;
    private readonly int[] _assigned;
    private UnseenCascade _unseen;

    private MySqlRowCapture(MySqlRowConnection connection, MySqlCatalog catalog, SqlStatement statement, MySqlChangeSyntax syntax, MySqlTable table)
    {
        _connection = connection;
        _catalog = catalog;
        _statement = statement;
        _syntax = syntax;
        _table = table;
        _assigned = [.. syntax.AssignedColumns.Select(table.FindColumn)];
    }

    /// <summary>What <c>ROW_COUNT()</c> would return after the statement, or null if it has not run.</summary>
    internal long? AffectedRows { get; private set; }

    /// <summary>The count on an ordinary connection, which includes the rows that an update has left as they were.</summary>
    internal long? MatchedRows { get; private set; }

    internal MySqlTable Table => _table;

    /// <summary>Whether the statement names its row by the primary key, which no update or deletion can give to another row.</summary>
    internal bool NamesRow => _statement.Values.IsEmpty && !_table.Columns.Any(column => column.HasSequence)
        && MySqlKeyLookup.ListComparedColumns(_statement.Text, _syntax).Select(_table.FindColumn).ToHashSet().SetEquals(_table.Key);

    internal static bool Inserts(MySqlChangeSyntax syntax) => syntax.Kind is not (MySqlChangeKind.Update or MySqlChangeKind.Delete);

    /// <summary>Makes all checks that need no row, so that no lock is held during them.</summary>
    internal static async Task<MySqlRowCapture> PrepareAsync(
        MySqlRowConnection connection, MySqlCatalog catalog, SqlStatement statement, MySqlChangeSyntax syntax)
    {
        var table = await catalog.ReadAsync(syntax.Schema ?? connection.Schema, syntax.Table);
        var capture = new MySqlRowCapture(connection, catalog, statement, syntax, table);
        if (capture._assigned.Contains(-1) || syntax.Columns.Any(name => table.FindColumn(name) < 0))
            throw new RowChangeException($"it sets a column that is not in {table.Name}");
        if (syntax.Kind == MySqlChangeKind.Update && capture._assigned.Intersect(table.Key.Append(table.Counter)).Any())
            throw new RowChangeException($"it changes the primary key or the AUTO_INCREMENT column of {table.Name}");
        if (syntax.Kind == MySqlChangeKind.Upsert && capture._assigned.Contains(table.Counter))
            throw new RowChangeException($"it can change the AUTO_INCREMENT column of {table.Name}");
        await catalog.RefuseStoredCodeAsync(statement.Text);
        await catalog.RefuseTriggersAsync(table, syntax.Kind switch
        {
            MySqlChangeKind.Update => ["UPDATE"],
            MySqlChangeKind.Insert or MySqlChangeKind.Delete => ["INSERT", "DELETE"],
            _ => ["INSERT", "UPDATE", "DELETE"],
        });
        return capture;
    }

    /// <summary>
    /// Runs the statement for a transaction that is rolled back. No rollback resets an <c>AUTO_INCREMENT</c> counter or a sequence, so an
    /// insertion that would move one is only evaluated.
    /// </summary>
    /// <param name="followsUntried">Whether an earlier statement was only evaluated, so that its rows are missing.</param>
    internal async Task<TableChange?> TryAsync(bool followsUntried)
    {
        if (!followsUntried && !await MovesCounterAsync())
            return await RunAsync();
        var readsTables = SqlStatementAnalyzer.ListWords(_statement.Text, MySqlEngine.Instance).Contains("select");
        if (_syntax.Kind != MySqlChangeKind.Insert || (followsUntried && readsTables))
            throw new RowChangeException("a trial would use up AUTO_INCREMENT or sequence values, which no rollback returns");
        var columns = ListInsertedColumns();
        var rows = await ReadGivenValuesAsync(_ => true);
        foreach (var (index, row) in rows.Index())
        {
            var defaults = _syntax.Rows.IsEmpty ? [] : columns.Where((_, position) => _syntax.Rows[index][position] is null);
            foreach (var column in _table.Definition.Positions.Except(columns).Concat(defaults))
                row[column] = RowChange.Generated;
            if (_table.Counter >= 0 && row[_table.Counter] is null or "0")
                row[_table.Counter] = RowChange.Generated;
        }

        return new(_table.Definition, rows.ConvertAll(row => new RowChange(null, row))) { IsUntried = true };
    }

    /// <summary>Returns null if the server has counted other changes than those that were found.</summary>
    internal async Task<TableChange?> RunAsync()
    {
        var (before, after, count) = Inserts(_syntax) ? await InsertAsync() : await ChangeAsync();
        return Compare(before, after, count);
    }

    /// <summary>Returns the query for the keys of the rows that an update or deletion selects.</summary>
    /// <param name="furtherValues">Follows the keys in the select list.</param>
    internal SqlExcerptBuilder CreateKeyQuery(string furtherValues = "")
    {
        var alias = _statement.Text[_syntax.Alias];
        var keys = string.Join(", ", _table.Key.Select(key => _table.Columns[key].Codec.FormatRead($"{alias}.{_table.Columns[key].QuotedName}")));
        return new SqlExcerptBuilder(_statement)
            .Append($"SELECT {keys}{furtherValues} FROM ").Append(_syntax.Tables).Append(" ").Append(_syntax.Selection);
    }

    /// <summary>Runs an update or deletion whose rows are locked, and returns the server's count.</summary>
    internal async Task<long> ExecuteAsync(List<string?[]> before)
    {
        _unseen = await _catalog.RefuseCascadesAsync(_table, before, _syntax.Kind == MySqlChangeKind.Delete ? null : ListUpdatedColumns());
        return await _connection.ExecuteAsync(_statement);
    }

    /// <inheritdoc cref="RunAsync"/>
    internal TableChange? Compare(List<string?[]> before, List<string?[]> after, long count)
    {
        var sides = before.Select(row => new RowChange(row, null)).Concat(after.Select(row => new RowChange(null, row)));
        var change = new TableChange(_table.Definition, RowChange.Pair(sides, _table.Key).FindAll(HasStoredDifference)) { UnseenCascade = _unseen };
        AffectedRows = count;
        var unchanged = _syntax.Kind is MySqlChangeKind.Update or MySqlChangeKind.Upsert ? before.Count - change.Updated : 0;
        MatchedRows = count + unchanged;
        var countPerUpdate = Inserts(_syntax) ? 2 : 1;
        return change.Inserted + change.Deleted + (change.Updated * countPerUpdate) == count ? change : null;
    }

    private bool HasStoredDifference(RowChange row) => _table.WritableColumns.Any(row.HasChanged);

    private async Task<(List<string?[]> Before, List<string?[]> After, long Count)> ChangeAsync()
    {
        var limit = _syntax.HasLimit ? "" : FormattableString.Invariant($" LIMIT {RowLimits.MaxRows + 1}");
        var found = await QueryExcerptAsync(CreateKeyQuery().Append(limit), _table.Key);
        var before = await _connection.ReadMatchingAsync(_table, _table.Key, found.DistinctBy(_table.Definition.FormatKey));
        var count = await ExecuteAsync(before);
        return (before, await _connection.ReadMatchingAsync(_table, _table.Key, before), count);
    }

    /// <summary>Generated and stamped columns follow the assigned ones.</summary>
    private int[] ListUpdatedColumns() =>
        [.. _table.Definition.Positions.Where(column => _table.Columns[column].IsStamped).Union(_assigned)
            .Union(_table.Definition.Positions.Except(_table.WritableColumns))];

    private async Task<(List<string?[]> Before, List<string?[]> After, long Count)> InsertAsync()
    {
        var overwrites = _syntax.Kind != MySqlChangeKind.Insert;
        var given = await ReadGivenValuesAsync(column => _table.UniqueKeys.Exists(key => key.Contains(column)));
        var highest = await ReadHighestCounterAsync();
        var before = await ReadByUniqueKeysAsync(given, overwrites);
        if (overwrites)
            _unseen = await _catalog.RefuseCascadesAsync(_table, before, _syntax.Kind == MySqlChangeKind.Replace ? null : ListUpdatedColumns());
        var count = await _connection.ExecuteAsync(_statement);
        var after = await ReadByUniqueKeysAsync(given, overwrites);
        after.AddRange(await _connection.ReadMatchingAsync(_table, _table.Key, before, overwrites));
        // The snapshot hides the rows that others have inserted in the meantime.
        if (highest is { } last)
        {
            var condition = FormattableString.Invariant($"{_table.Columns[_table.Counter].QuotedName} > {last}");
            after.AddRange(await _connection.ReadRowsAsync(_table, condition, locks: false));
        }

        return (before, [.. after.DistinctBy(_table.Definition.FormatKey)], count);
    }

    private async Task<List<string?[]>> ReadByUniqueKeysAsync(List<string?[]> given, bool locks)
    {
        var rows = new List<string?[]>();
        foreach (var key in _table.UniqueKeys)
            rows.AddRange(await _connection.ReadMatchingAsync(_table, key, given.Where(row => key.All(column => row[column] is not null)), locks));
        return [.. rows.DistinctBy(_table.Definition.FormatKey)];
    }

    private async Task<bool> MovesCounterAsync()
    {
        var usesDefaults = Inserts(_syntax) || SqlStatementAnalyzer.ListWords(_statement.Text, MySqlEngine.Instance).Contains("default");
        if (usesDefaults && _table.Columns.Any(column => column.HasSequence))
            return true;
        if (!Inserts(_syntax) || await ReadHighestCounterAsync() is not { } highest)
            return false;
        var rows = await ReadGivenValuesAsync(column => column == _table.Counter);
        return rows.Exists(row => !decimal.TryParse(row[_table.Counter], CultureInfo.InvariantCulture, out var id) || id < 1 || id > highest);
    }

    private async Task<decimal?> ReadHighestCounterAsync()
    {
        if (_table.Counter < 0)
            return null;
        var rows = await _connection.QueryTextAsync($"SELECT IFNULL(MAX({_table.Columns[_table.Counter].QuotedName}), 0) FROM {_table.QuotedName}");
        return decimal.Parse(rows[0][0]!, NumberStyles.Float, CultureInfo.InvariantCulture);
    }

    private int[] ListInsertedColumns() => _syntax.Columns.IsEmpty
        ? [.. _table.Definition.Positions.Where(column => !_table.Columns[column].IsInvisible)]
        : [.. _syntax.Columns.Select(_table.FindColumn)];

    /// <summary>Asks the server for the values that an insertion gives to some of its columns.</summary>
    private Task<List<string?[]>> ReadGivenValuesAsync(Predicate<int> isWanted)
    {
        var columns = ListInsertedColumns();
        var used = columns.Index().Where(pair => isWanted(pair.Item)).ToList();
        var names = Enumerable.Range(0, columns.Length).Select(index => FormattableString.Invariant($"c{index}")).ToList();
        var query = new SqlExcerptBuilder(_statement).Append($"WITH cavra_source ({string.Join(", ", names)}) AS (");
        if (_syntax.Query is { } source)
            query.Append(source);
        foreach (var (number, row) in _syntax.Rows.Index())
        {
            query.Append(number == 0 ? "SELECT " : " UNION ALL SELECT ");
            foreach (var (index, value) in row.Index())
            {
                query.Append(index == 0 ? "" : ", ");
                if (value is { } range && used.Exists(pair => pair.Index == index))
                    query.Append(range);
                else
                    query.Append("NULL");
            }
        }

        var values = string.Concat(used.Select(pair => $"{_table.Columns[pair.Item].Codec.FormatRead(names[pair.Index])}, "));
        query.Append(FormattableString.Invariant($") SELECT {values}1 FROM cavra_source LIMIT {RowLimits.MaxRows + 1}"));
        return QueryExcerptAsync(query, [.. used.Select(pair => pair.Item)]);
    }

    /// <summary>The statement can be valid although its parts are not valid in a query, as when a value refers to another column.</summary>
    private async Task<List<string?[]>> QueryExcerptAsync(SqlExcerptBuilder query, int[] columns)
    {
        try
        {
            return await _connection.QueryAsync(query.Build(), _table, columns);
        }
        catch (MySqlException error) when (error.SqlState is not null && !MySqlRowSession.IsRace(error))
        {
            throw new RowChangeException("the server rejects the query that finds its rows", error);
        }
    }
}
