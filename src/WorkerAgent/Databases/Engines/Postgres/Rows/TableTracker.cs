using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>
/// Finds the row versions that a transaction wrote and removed in one table. The server's counters are upper bounds, so a search is complete
/// when it has found as many as they report, or has scanned the table.
/// </summary>
internal sealed class TableTracker(RowTransaction transaction, RowTable table)
{
    /// <summary>1 GiB. Row locks are held during a scan.</summary>
    private const int MaxScannedPages = 131_072;

    private const int MaxCandidates = 500_000;
    private const int TailPages = 64;

    private readonly HashSet<string> _seen = [];
    private readonly Dictionary<string, RowVersion> _written = [];
    private readonly Dictionary<string, RowVersion> _writtenEarlier = [];
    private readonly List<RowVersion> _removed = [];
    private long _missingWritten;
    private long _missingRemoved;

    internal RowTable Table => table;

    internal bool IsComplete => _missingWritten == 0 && _missingRemoved == 0;

    /// <summary>The versions that are new since the last checkpoint, and still current.</summary>
    internal IReadOnlyCollection<RowVersion> Written => _written.Values;

    /// <summary>The versions that were current at the last checkpoint, and no longer are.</summary>
    internal IReadOnlyList<RowVersion> Removed => _removed;

    internal IEnumerable<string?[]> Values => Removed.Concat(Written).Select(version => version.Values);

    /// <summary>Makes the current rows the state that later changes are compared with.</summary>
    internal void SetCheckpoint()
    {
        foreach (var (id, version) in _written)
            _writtenEarlier.Add(id, version);
        _written.Clear();
        _removed.Clear();
    }

    /// <summary>Starts a search for the versions that the counters have reported since the last one.</summary>
    internal async Task ExpectAsync(long written, long removed)
    {
        var gone = await ListInvisibleAsync(transaction.Writer, [.. _written.Keys, .. _writtenEarlier.Keys]);
        foreach (var id in gone)
        {
            if (!_written.Remove(id) && _writtenEarlier.Remove(id, out var version))
                _removed.Add(version);
        }

        _missingWritten = written;
        _missingRemoved = removed - gone.Count;
    }

    internal async Task SearchAsync(RowFilter filter)
    {
        if (_missingRemoved != 0)
        {
            var removed = await FindVersionsAsync(transaction.Observer, transaction.Writer, filter, transaction.RemovedCondition);
            _removed.AddRange(removed);
            _missingRemoved -= removed.Count;
            if (removed.Count > 0 && _missingWritten != 0)
                await SearchWrittenAsync(RowFilter.ForIds(await ListSuccessorsAsync(removed)));
        }

        await SearchWrittenAsync(filter);
    }

    /// <summary>Completes the search without a hint. Rows that a trigger inserts usually have the last pages or the highest keys.</summary>
    internal async Task ScanAsync()
    {
        if (_missingRemoved == 0 && table.Pages > TailPages)
        {
            await SearchWrittenAsync(new($"ctid >= '({Math.Max(0, table.Pages - TailPages - _missingWritten)},0)'"));
            if (table.Key is [var key, ..])
                await SearchWrittenAsync(new($"ctid = ANY (ARRAY(SELECT ctid FROM ONLY {table.Name} ORDER BY {RowText.QuoteName(key)} DESC LIMIT {RowLimits.MaxRows}))"));
        }

        if (!IsComplete && table.Pages > MaxScannedPages)
            throw new RowChangeException(
                $"the changed rows of {table.Name} cannot be found by key, and the table is too large to scan. Change each row once, and keep its key");
        await SearchAsync(new("true"));
        if (!IsComplete && table.HasRowSecurity)
            throw new RowChangeException($"row-level security may hide changed rows of {table.Name} from the write user");
        _missingWritten = _missingRemoved = 0;
    }

    /// <summary>Pairs the removed versions with their successors. Rows whose values are the same again are left out.</summary>
    internal async Task<List<RowChange>> ListChangesAsync()
    {
        var unpaired = new Dictionary<string, RowVersion>(_written);
        var successors = _removed.Count > 0 && _written.Count > 0 ? await ListSuccessorsAsync(_removed) : null;
        var changes = new List<RowChange>();
        foreach (var (index, old) in _removed.Index())
        {
            unpaired.Remove(successors?[index] ?? "", out var successor);
            changes.Add(new(old.Values, successor?.Values) { OldId = old.Id });
        }

        changes.AddRange(unpaired.Values.Select(version => new RowChange(null, version.Values)));
        return RowChange.Pair(changes, table.Key.Length > 0 ? table.FindPositions(table.Key) : [.. table.Positions]).FindAll(row => !row.IsEmpty);
    }

    private async Task SearchWrittenAsync(RowFilter filter)
    {
        if (_missingWritten == 0)
            return;
        foreach (var version in await FindVersionsAsync(transaction.Writer, transaction.Observer, filter, transaction.WrittenCondition))
        {
            _written.Add(version.Id, version);
            _missingWritten--;
        }
    }

    /// <summary>Returns the versions that only one connection sees, except those that were found before.</summary>
    private async Task<List<RowVersion>> FindVersionsAsync(RowConnection seeing, RowConnection other, RowFilter filter, string condition)
    {
        var candidates = await seeing.QueryColumnAsync(
            $"SELECT ctid FROM ONLY {table.Name} WHERE {filter.Sql} AND {condition} LIMIT {MaxCandidates}", filter.Values);
        if (candidates.Count == MaxCandidates)
            throw new RowChangeException($"other transactions are changing too many rows of {table.Name}. Try again later");
        var ids = await ListInvisibleAsync(other, candidates.FindAll(id => !_seen.Contains(id)));
        _seen.UnionWith(ids);
        return ids.Count == 0 ? [] : await RowFilter.ForIds(ids).ReadRowsAsync(seeing, table);
    }

    private async Task<List<string>> ListInvisibleAsync(RowConnection connection, List<string> ids)
    {
        if (ids.Count == 0)
            return ids;
        var filter = RowFilter.ForIds(ids);
        return [.. ids.Except(await connection.QueryColumnAsync($"SELECT ctid FROM ONLY {table.Name} WHERE {filter.Sql}", filter.Values))];
    }

    // currtid2 follows a row's chain of updates. PostgreSQL keeps it for its ODBC driver.
    private Task<List<string>> ListSuccessorsAsync(IEnumerable<RowVersion> versions) => transaction.Writer.QueryColumnAsync(
        "SELECT currtid2($1, unnest($2::tid[]))", table.Name, RowText.FormatArray(versions.Select(version => version.Id)));
}
