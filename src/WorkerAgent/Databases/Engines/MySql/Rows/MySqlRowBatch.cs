using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>
/// The rows of consecutive statements that each name a different row of one table. No statement can affect the row of another, so all rows are
/// read once before the first statement, and once after the last.
/// </summary>
/// <param name="keys">Each row's key, and the position of its statement.</param>
internal sealed class MySqlRowBatch(MySqlRowConnection connection, MySqlTable table, List<(int Number, string?[] Row)> keys)
{
    internal const int MaxSize = 100;

    private readonly Dictionary<string, int> _numbers = keys.ToDictionary(key => table.Definition.FormatKey(key.Row), key => key.Number);

    /// <summary>Returns null if the statements must run one at a time, as when two of them name the same row.</summary>
    internal static async Task<MySqlRowBatch?> TryCreateAsync(MySqlRowConnection connection, List<MySqlRowCapture> captures)
    {
        var table = captures[0].Table;
        var queries = captures.Select((capture, number) => capture.CreateKeyQuery(FormattableString.Invariant($", {number}")).Build().Text);
        var union = FormattableString.Invariant($"{string.Join(" UNION ALL ", queries)} LIMIT {captures.Count + 1}");
        try
        {
            var keys = await connection.QueryNumberedKeysAsync(union, table);
            var areDistinct = keys.DistinctBy(key => key.Number).DistinctBy(key => table.Definition.FormatKey(key.Row)).Count() == keys.Count;
            return areDistinct ? new(connection, table, keys) : null;
        }
        catch (MySqlException error) when (error.SqlState is not null && !MySqlRowSession.IsRace(error))
        {
            // The statement that is the cause then reports its own error.
            return null;
        }
    }

    /// <summary>Locks the rows, and returns them by the position of their statement.</summary>
    internal async Task<ILookup<int, string?[]>> ReadAsync()
    {
        var rows = await connection.ReadMatchingAsync(table, table.Key, keys.Select(key => key.Row));
        return rows.ToLookup(row => _numbers.GetValueOrDefault(table.Definition.FormatKey(row), -1));
    }
}
