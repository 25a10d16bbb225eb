using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Finds every row that a transaction changes, including through foreign keys and triggers (ADR 43).</summary>
internal sealed class RowCapture(RowTransaction transaction)
{
    /// <summary>An update has two versions, and triggers can update a row repeatedly.</summary>
    private const int MaxVersions = 8 * RowLimits.MaxRows;

    // The last column marks what a comparison of rows cannot cover: catalogs, locks as for DDL, and tables that are foreign or newer than
    // the snapshot. A temporary table ends with the connection, so it needs no undo.
    private const string CountersSql = """
        SELECT (pg_identify_object(c.tableoid, c.oid, 0)).identity,
            pg_stat_get_xact_tuples_inserted(c.oid) + pg_stat_get_xact_tuples_updated(c.oid),
            pg_stat_get_xact_tuples_deleted(c.oid) + pg_stat_get_xact_tuples_updated(c.oid),
            CASE WHEN c.oid < 16384 THEN 'catalog' END
        FROM pg_class c
        WHERE relkind = 'r' AND relnamespace <> pg_my_temp_schema()
            AND pg_stat_get_xact_tuples_inserted(c.oid) + pg_stat_get_xact_tuples_updated(c.oid) + pg_stat_get_xact_tuples_deleted(c.oid) > 0
        UNION ALL
        SELECT relation::regclass::text, 0, 0, 'lock' FROM pg_locks
        WHERE pid = pg_backend_pid() AND locktype = 'relation' AND mode NOT IN ('AccessShareLock', 'RowShareLock')
            AND NOT EXISTS (SELECT FROM pg_class WHERE oid = relation AND relpersistence = 't')
            AND (mode <> 'RowExclusiveLock' OR (SELECT relkind = 'f' FROM pg_class WHERE oid = relation) IS NOT FALSE)
        """;

    private readonly SortedDictionary<string, TableTracker> _trackers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (long Written, long Removed)> _counters = [];
    private bool _hasBaseline;

    internal RowTransaction Transaction => transaction;

    internal IReadOnlyDictionary<string, TableTracker> Trackers => _trackers;

    internal IReadOnlyList<SqlResultTable> QueryResults { get; private set; } = [];

    internal IReadOnlyList<StatementResult> StatementResults { get; private set; } = [];

    /// <summary>The limit for each of <see cref="StatementResults"/>, or null if they are not needed.</summary>
    internal int? MaxResultRows { get; init; }

    /// <summary>Runs the statements, and returns their changes.</summary>
    internal async Task<List<TableChange>> RunAsync(IEnumerable<SqlStatement> statements)
    {
        var script = new RowScriptRunner(transaction, [.. statements], MaxResultRows);
        var prepared = await script.PrepareAsync();
        await SetCheckpointAsync();
        var keys = await script.ExecuteAsync(MaxVersions);
        QueryResults = script.QueryResults;
        StatementResults = script.StatementResults;
        await CollectAsync(keys);
        var clock = await transaction.ReadClockAsync();
        var changes = (await ListChangesAsync()).ConvertAll(change => change with { Clock = clock });
        if (changes.Sum(change => change.Rows.Count) > RowLimits.MaxRows)
            throw RowChangeException.ForTooManyRows();
        return await RowOriginClassifier.ClassifyAsync(transaction.Writer, changes, prepared, keys);
    }

    /// <summary>Makes the current rows the state that later changes are compared with.</summary>
    internal async Task SetCheckpointAsync()
    {
        // The counters include the connection's earlier transactions.
        if (!_hasBaseline)
            await ReadCounterIncreasesAsync();
        _hasBaseline = true;
        foreach (var tracker in _trackers.Values)
            tracker.SetCheckpoint();
    }

    /// <summary>Fires deferred triggers, and finds the versions that have changed since the last call.</summary>
    /// <param name="keys">Rows whose keys probably belong to changed rows. They affect only the speed.</param>
    internal async Task CollectAsync(IEnumerable<(RowTable Table, string?[] Row)> keys)
    {
        await transaction.Writer.ExecuteAsync($"SET CONSTRAINTS ALL IMMEDIATE; {RowTransaction.FixFormatsSql}");
        var increases = await ReadCounterIncreasesAsync();
        if (increases.Sum(increase => increase.Written + increase.Removed) > MaxVersions)
            throw RowChangeException.ForTooManyRows();

        var hints = keys.Where(key => key.Table.Key.Length > 0).GroupBy(key => key.Table, key => key.Row).ToList();
        foreach (var (name, written, removed) in increases)
        {
            if (!_trackers.TryGetValue(name, out var tracker))
                _trackers[name] = tracker = new(transaction, await transaction.Tables.ReadAsync(name));
            await tracker.ExpectAsync(written, removed);
            foreach (var hint in hints.Where(hint => hint.Key.Name == name || hint.Key.Name == tracker.Table.Root))
                await tracker.SearchAsync(RowFilter.ForKeys(hint.Key, hint));
            CheckSize();
        }

        await CompleteSearchesAsync();
    }

    /// <summary>Returns the changes since the last checkpoint.</summary>
    internal async Task<List<TableChange>> ListChangesAsync()
    {
        var changes = new List<TableChange>();
        foreach (var tracker in _trackers.Values)
        {
            if (await tracker.ListChangesAsync() is [_, ..] rows)
                changes.Add(new(tracker.Table, rows));
        }

        return changes;
    }

    /// <summary>Lists the filters for the rows that foreign keys connect with another table's changed rows, in either direction.</summary>
    private static IEnumerable<RowFilter> ListRelatedRows(RowTable table, TableTracker source) =>
    [
        .. table.ForeignKeys.Where(key => key.Parent == source.Table.Root)
            .Select(key => RowFilter.ForValues(key.Columns, source.Table, key.ParentColumns, source.Values)),
        .. source.Table.ForeignKeys.Where(key => key.Parent == table.Root)
            .Select(key => RowFilter.ForValues(key.ParentColumns, source.Table, key.Columns, source.Values)),
    ];

    /// <summary>Follows foreign keys from the rows found so far. When that finds no more, scans the smallest incomplete table.</summary>
    private async Task CompleteSearchesAsync()
    {
        const int MaxFollowUps = 100;
        var followed = new Dictionary<TableTracker, int>();
        for (var round = 0; _trackers.Values.Where(tracker => !tracker.IsComplete).ToList() is [_, ..] incomplete; round++)
        {
            var source = _trackers.Values.FirstOrDefault(tracker => tracker.Values.Count() > followed.GetValueOrDefault(tracker));
            if (source is null || round >= MaxFollowUps)
            {
                await incomplete.MinBy(tracker => tracker.Table.Pages)!.ScanAsync();
                CheckSize();
                continue;
            }

            followed[source] = source.Values.Count();
            foreach (var tracker in incomplete)
            {
                foreach (var filter in ListRelatedRows(tracker.Table, source))
                    await tracker.SearchAsync(filter);
                CheckSize();
            }
        }
    }

    private void CheckSize()
    {
        if (_trackers.Values.SelectMany(tracker => tracker.Values).Sum(row => row.Sum(value => 1L + (value?.Length ?? 0))) > RowLimits.MaxBytes)
            throw RowChangeException.ForTooManyBytes();
    }

    private async Task<List<(string Table, long Written, long Removed)>> ReadCounterIncreasesAsync()
    {
        var increases = new List<(string, long, long)>();
        foreach (var row in await transaction.Writer.QueryAsync(CountersSql))
        {
            var name = row[0]!;
            if (row[3] == "lock")
                throw new RowChangeException($"{name} is a foreign table, or is being created, altered or locked. Only changes to local rows can be previewed and undone");
            var earlier = _counters.GetValueOrDefault(name);
            var current = _counters[name] = (long.Parse(row[1]!, CultureInfo.InvariantCulture), long.Parse(row[2]!, CultureInfo.InvariantCulture));
            if (current == earlier || !_hasBaseline)
                continue;
            if (row[3] == "catalog")
                throw new RowChangeException($"the change writes to the system catalog {name}. Only changes to rows can be previewed and undone");
            increases.Add((name, current.Written - earlier.Written, current.Removed - earlier.Removed));
        }

        return increases;
    }
}
