using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

/// <summary>A row version that a transaction added (+1) or removed (-1). Nulls are left out.</summary>
internal sealed record DecodedRow(string Table, int Sign, Dictionary<string, string> Values);

/// <summary>Reads what a transaction changed from the write-ahead log, with PostgreSQL's <c>test_decoding</c>.</summary>
internal static partial class LogicalDecodingOracle
{
    internal const string CreateSlotSql = "SELECT 1 FROM pg_create_logical_replication_slot('oracle', 'test_decoding', true)";

    internal static async Task<List<DecodedRow>> ReadAsync(NpgsqlConnection owner, string transactionId)
    {
        await using var command = new NpgsqlCommand(
            $"SELECT data FROM pg_logical_slot_get_changes('oracle', NULL, NULL) WHERE xid = '{transactionId}' AND data LIKE 'table %'", owner);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<DecodedRow>();
        while (await reader.ReadAsync())
        {
            var parts = reader.GetString(0)["table ".Length..].Split(": ", 3);
            var versions = parts[2].Split(" new-tuple:").Select(ParseValues).ToList();
            if (parts[1] != "INSERT")
                rows.Add(new(parts[0], -1, versions[0]));
            if (parts[1] != "DELETE")
                rows.Add(new(parts[0], 1, versions[^1].ToDictionary(v => v.Key, v => v.Value == "unchanged-toast-datum" ? versions[0][v.Key] : v.Value)));
        }

        return rows;
    }

    /// <summary>Returns the net effect, in which versions that were added and removed cancel out.</summary>
    internal static string Summarize(IEnumerable<DecodedRow> rows, Func<string, string, bool> isIgnored) => string.Join('\n', rows
        .GroupBy(row => row.Table + string.Concat(row.Values.Where(value => !isIgnored(row.Table, value.Key))), row => row.Sign)
        .Where(group => group.Sum() != 0).Select(group => $"{group.Sum()} {group.Key}").Order(StringComparer.Ordinal));

    private static Dictionary<string, string> ParseValues(string text) => ValueRegex().Matches(text)
        .Where(match => match.Groups["value"].Value != "null")
        .ToDictionary(match => match.Groups["name"].Value.Trim('"'), match => match.Groups["value"].Value switch
        {
            ['\'', .. var quoted, '\''] => quoted.Replace("''", "'"),
            "true" => "t",
            "false" => "f",
            var plain => plain,
        });

    [GeneratedRegex("""(?<name>\w+|"[^"]+")\[[^:]+\]:(?<value>'([^']|'')*'|\S+)""", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex ValueRegex();
}
