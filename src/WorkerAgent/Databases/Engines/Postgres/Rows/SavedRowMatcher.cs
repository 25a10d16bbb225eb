using System.Security.Cryptography;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>How a table's current rows relate to a saved change.</summary>
/// <param name="Edits">From each current row to the row that an undo must leave.</param>
/// <param name="Conflicts">From each direct row that the change left to the current row, where they differ.</param>
/// <param name="IsOriginal">Whether all rows are as they were before the change.</param>
internal sealed record TableMatch(TableChange Edits, TableChange Conflicts, bool IsOriginal)
{
    /// <summary>Whether the undo writes none of the rows itself, or only their times.</summary>
    internal required bool IsLeftToTriggers { get; init; }

    /// <summary>The locations of the rows that match either side of the change.</summary>
    internal required List<string> FoundIds { get; init; }
}

/// <summary>Finds the current versions of saved rows: by key or, in a table without one, by their values.</summary>
internal static class SavedRowMatcher
{
    /// <summary>Creates the record for changes that the transaction has just made.</summary>
    internal static async Task<SavedRows> CreateRecordAsync(RowTransaction transaction, List<TableChange> changes, UndoExemptions exemptions)
    {
        var saved = new SavedRows(changes, exemptions) { PendingTransaction = transaction.Id };
        foreach (var change in saved.RestoredChanges)
        {
            var columns = exemptions.ListRestoredColumns(change.Table);
            // Without a key, a changed row can have duplicates that did not change.
            var original = change.Table.Key.Length > 0
                ? change.Rows.Select(row => row.Old).OfType<string?[]>()
                : (await ReadRowsAsync(transaction.Observer, change, columns)).Select(version => version.Values);
            saved.OriginalHashes[change.Table.Name] = ComputeHash(original, columns);
        }

        return saved;
    }

    internal static async Task<List<TableMatch>> MatchAsync(RowConnection connection, RowTableReader tables, SavedRows saved)
    {
        await connection.ExecuteAsync(RowTransaction.FixFormatsSql);
        var matches = new List<TableMatch>();
        foreach (var change in saved.RestoredChanges)
        {
            var table = await tables.ReadAsync(change.Table.Name);
            RowTable.CheckDefinition(table, change.Table);
            var columns = saved.Exemptions.ListRestoredColumns(table);
            var current = await ReadRowsAsync(connection, change with { Table = table }, columns);
            var pairs = change.Rows.Zip(FindVersions(change, current, columns), (row, version) => (Row: row, Version: version)).ToList();
            var conflicts = pairs.Where(pair => !pair.Row.IsDerived).Select(pair => new RowChange(pair.Row.New, pair.Version?.Values))
                .Where(row => RowChange.Format(row.Old, columns) != RowChange.Format(row.New, columns));
            var edits = pairs.Select(pair => Reverse(pair.Row, pair.Version, columns)).Where(row => row.Sides.Any());
            matches.Add(new(
                change with { Table = table, Rows = [.. edits] },
                new(table, [.. conflicts]),
                ComputeHash(current.Select(version => version.Values), columns) == saved.OriginalHashes.GetValueOrDefault(table.Name))
            {
                IsLeftToTriggers = IsLeftToTriggers(change, saved.Exemptions),
                FoundIds = current.ConvertAll(version => version.Id),
            });
        }

        return matches;
    }

    /// <summary>Returns whether the change is not in effect. What triggers compute may have moved on.</summary>
    internal static bool IsOriginal(List<TableMatch> matches)
    {
        var hasRestoredRows = matches.Exists(match => !match.IsLeftToTriggers);
        return matches.TrueForAll(match => match.IsOriginal || (hasRestoredRows && match.IsLeftToTriggers));
    }

    private static bool IsLeftToTriggers(TableChange change, UndoExemptions exemptions)
    {
        var repairsOnlyTimes = change.Rows.All(row => row.IsUpdate) && exemptions.FindRepairedTimes(change.Table) is not null;
        return change.Rows.All(row => row.IsDerived) && (repairsOnlyTimes || !exemptions.RepairedTables.Contains(change.Table.Root));
    }

    /// <summary>Reverts only the columns that the change wrote, so that later edits to other columns survive.</summary>
    private static RowChange Reverse(RowChange row, RowVersion? current, int[] columns)
    {
        var target = row.Old?.Select((value, column) => current is null || row.HasChanged(column) ? value : current.Values[column]);
        var written = Array.FindAll(columns, row.HasChanged);
        return new(current?.Values, target?.ToArray())
        {
            OldId = current?.Id,
            IsDerived = row.IsDerived,
            IsOverwriting = RowChange.Format(row.New, written) != RowChange.Format(current?.Values, written),
        };
    }

    private static RowVersion?[] FindVersions(TableChange change, List<RowVersion> current, int[] columns)
    {
        var hasKey = change.Table.Key.Length > 0;
        var identity = hasKey ? change.Table.FindPositions(change.Table.Key) : columns;
        var unclaimed = current.GroupBy(version => RowChange.Format(version.Values, identity))
            .ToDictionary(group => group.Key, group => new Queue<RowVersion>(group));
        var found = change.Rows.Select(row => Claim(row.New)).ToArray();
        // Somebody may have reused the key of a deleted row.
        return hasKey ? [.. found.Select((version, index) => version ?? Claim(change.Rows[index].Old))] : found;

        RowVersion? Claim(string?[]? row) =>
            unclaimed.TryGetValue(RowChange.Format(row, identity), out var versions) && versions.TryDequeue(out var version) ? version : null;
    }

    private static Task<List<RowVersion>> ReadRowsAsync(RowConnection connection, TableChange change, int[] columns)
    {
        var table = change.Table;
        var rows = change.Rows.SelectMany(row => row.Sides);
        return (table.Key.Length > 0 ? RowFilter.ForKeys(table, rows) : RowFilter.ForText(table, columns, rows)).ReadRowsAsync(connection, table);
    }

    private static string ComputeHash(IEnumerable<string?[]> rows, int[] columns) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(RowChange.FormatAll(rows, columns))));
}
