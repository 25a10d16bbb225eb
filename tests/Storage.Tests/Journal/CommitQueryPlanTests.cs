using System.Text.RegularExpressions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Journal;

/// <summary>
/// The commit statement's query plan is created once, often while the tables are empty, and must still be efficient with ten thousand
/// active sessions.
/// </summary>
public sealed partial class CommitQueryPlanTests
{
    [Theory]
    [InlineData((int)CommitRowKinds.None)]
    [InlineData((int)CommitRowKinds.Steps)]
    [InlineData((int)CommitRowKinds.Locks)]
    public async Task CommitSql_PlannedOnEmptyTables_UsesSessionIdIndex(int rowKinds)
    {
        await using var database = await TestDatabase.CreateAsync();
        await database.ExecuteAsync("VACUUM ANALYZE execution_sessions, execution_steps");
        await using var connections = new StorageConnections(_ => (database.OwnerConnectionString, true), new());
        await using var connection = await connections.OpenAppendConnectionAsync(default);
        var statement = CommitSqlBuilder.GetCommitSql((CommitRowKinds)rowKinds);
        var nulls = string.Join(", ", Enumerable.Repeat("NULL", statement.Count(c => c == '$')));
        await using var explain = new NpgsqlCommand($"PREPARE p AS {statement}; EXPLAIN (FORMAT YAML) EXECUTE p({nulls})", connection);

        var plan = (string)(await explain.ExecuteScalarAsync())!;

        var scans = plan.Split("Node Type: ").Where(node => CreateScanNodeRegex().IsMatch(node)).ToList();
        scans.ShouldNotBeEmpty();
        scans.ShouldAllBe(scan => scan.Contains("Index Cond: \"(session_id = ") || scan.Contains("Index Cond: \"((session_id = "), plan);
    }

    [GeneratedRegex("^\"(Seq|Index|Index Only|Bitmap Index) Scan\"", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CreateScanNodeRegex();
}
