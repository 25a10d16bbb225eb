using System.Text.Json.Serialization;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>What an undo cannot restore, mostly because it fires the same triggers as the change.</summary>
internal sealed record UndoExemptions
{
    /// <summary>Tables to which triggers only append, such as an audit log. Their rows stay.</summary>
    public HashSet<string> HistoryTables { get; init; } = [];

    /// <summary>Columns that a trigger sets on every write, such as <c>updated_at</c>, as <c>schema.table.column</c>.</summary>
    public HashSet<string> TriggerColumns { get; init; } = [];

    /// <summary>Other tables in which the rows that triggers add stay.</summary>
    public HashSet<string> GrowingTables { get; set; } = [];

    /// <summary>Tables whose triggers do not reverse their own effect, so that the undo restores derived rows too.</summary>
    public HashSet<string> RepairedTables { get; set; } = [];

    /// <summary>The columns that the rehearsal had to write after triggers. Null before it, and in records of earlier releases.</summary>
    public HashSet<string>? RepairedColumns { get; init; }

    /// <summary>The changed tables whose foreign keys may have changed rows that were not saved, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HashSet<string>? UnseenCascadeTables { get; init; }

    internal static string FormatColumn(RowTable table, int column) => $"{table.Root}.{table.Columns[column].Name}";

    /// <summary>Returns the columns that an undo writes and compares.</summary>
    internal int[] ListRestoredColumns(RowTable table) =>
        [.. table.Positions.Where(column => !table.Columns[column].IsComputed && !TriggerColumns.Contains(FormatColumn(table, column)))];

    /// <summary>Returns the columns that the rehearsal repaired, or null unless all of them are times.</summary>
    internal List<int>? FindRepairedTimes(RowTable table)
    {
        if (RepairedColumns is null)
            return null;
        var columns = table.Positions.Where(column => RepairedColumns.Contains(FormatColumn(table, column))).ToList();
        return columns.TrueForAll(column => table.Columns[column].IsTime) ? columns : null;
    }

    internal UndoExemptions Copy() => new()
    {
        HistoryTables = [.. HistoryTables],
        TriggerColumns = [.. TriggerColumns],
        GrowingTables = [.. GrowingTables],
        RepairedTables = [.. RepairedTables],
        RepairedColumns = [.. RepairedColumns ?? []],
    };

    internal IEnumerable<string> FormatWarnings() =>
        HistoryTables.Union(GrowingTables).Select(table => $"Warning: an undo keeps the rows that triggers add to {table}.")
            .Concat(TriggerColumns.Select(column => $"Warning: an undo does not restore {column}, because a trigger sets it."))
            .Order(StringComparer.Ordinal);
}
