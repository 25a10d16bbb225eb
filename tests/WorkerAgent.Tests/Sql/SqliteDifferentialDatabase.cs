using System.Security.Cryptography;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

internal sealed class SqliteDifferentialDatabase : DifferentialDatabase
{
    private const string FileName = "test.db";

    public override string[] WritingStatements =>
    [
        "delete from t", "drop table t", "update t set id = id + 1", "with c as (select 1) delete from t", "replace into t values (9, 9)",
        "pragma user_version = 7", "pragma user_version(7)", "pragma main.journal_mode = wal", "vacuum into 'copy'", "analyze",
        "attach 'other' as o; create table o.a (a)", "select '\\'; delete from t; -- '", "select 1 /* /* */; delete from t; -- */",
        ".shell touch shell", ".'shell' 'touch' 'quoted' select", ".output output", ".backup backup",
    ];

    public override string[] WritingExpressions => ["writefile('file', 1)", "\"writefile\"('file', 1)", "[writefile]('file', 1)", "`writefile`('file', 1)"];

    public override string[] WritingClauses => ["; delete from t", "where writefile('file', 1)"];

    public override string[] OtherStatements =>
    [
        "pragma integrity_check", "pragma table_info(t)", "pragma journal_mode", "pragma user_version", "pragma auto_vacuum", "pragma optimize",
        "select * from pragma_optimize", "select * from pragma_table_info('t')", ".tables", ".schema t", ".dump", ".mode csv", ".headers on",
    ];

    public override string[] CreateCommand(string sql) => ["sqlite3", FileName, sql];

    /// <summary><c>-cmd</c> runs a statement like a positional argument does, but continues after an error.</summary>
    public override async Task<int> RunStatementsAsync(IReadOnlyList<string> statements, int variant)
    {
        var (_, errors) = await RunClientAsync("sqlite3", [.. statements.SelectMany(sql => new[] { "-cmd", sql }), FileName]);
        return errors.Count(line => line.StartsWith("Error", StringComparison.Ordinal));
    }

    public override async Task<string[]> ListFunctionsAsync() =>
        (await RunClientAsync("sqlite3", [FileName, "SELECT DISTINCT name FROM pragma_function_list ORDER BY 1"])).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    protected override Task CreateObjectsAsync() =>
        RunClientAsync("sqlite3", [FileName, "CREATE TABLE t (id, name); CREATE INDEX by_id ON t (id); INSERT INTO t VALUES (1, 's'), (2, 't')"]);

    protected override async Task<string> ReadDatabaseStateAsync() =>
        Convert.ToHexString(SHA256.HashData(await File.ReadAllBytesAsync(Path.Combine(Folder, FileName))));
}
