using Cavra.Actors.WorkerAgent.Tests.Execution;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

internal sealed class MariaDbDifferentialDatabase(MariaDbServer server) : DifferentialDatabase
{
    private static readonly string[] SqlModes = ["", "NO_BACKSLASH_ESCAPES", "ANSI_QUOTES", "ORACLE"];
    private MySqlConnection? _idleSession;

    public override string[] WritingStatements =>
    [
        "delete from t", "truncate t", "drop table t", "update t set id = id + 1", "select 1--1; drop table t",
        "/*!50000 drop table t */", "/*M! drop table t */", "analyze delete from t", "do bump()", "select '\\'', 1; drop table t; -- '",
        "select 1 # '\n; drop table t; -- '", $"select 1 into outfile '{Folder}/outfile'", "kill user idle", "system touch system", "\\! touch shell",
        "select 1 \\! touch shell", "show tables where bump()",
    ];

    public override string[] WritingExpressions =>
        ["next value for s", "nextval(s)", "setval(s, 700)", "bump()", "`bump`()", "differential.bump()", "bump/**/()", "/*!bump() +*/ 1"];

    public override string[] WritingClauses => ["for update", "lock in share mode", $"into outfile '{Folder}/outfile'", $"into dumpfile '{Folder}/dump'"];

    public override string[] OtherStatements =>
    [
        "show full processlist", "show slave status\\G", "show global status like 'up%'", "show create table t", "show index from t", "describe t",
        "show tables where 1", "show grants for current_user()", "use differential", "select s.nextval", "select @@version, @a", "select @a := 1",
    ];

    public override string[] CreateCommand(string sql) => ["mariadb", "-e", sql];

    /// <summary>
    /// Writes each statement to its own file, which the client parses like a <c>-e</c> argument. An unclosed quote then cannot affect other
    /// statements.
    /// </summary>
    public override async Task<int> RunStatementsAsync(IReadOnlyList<string> statements, int variant)
    {
        var scripts = Directory.CreateDirectory(Path.Combine(Folder, "scripts")).FullName;
        foreach (var (index, sql) in statements.Index())
            await File.WriteAllTextAsync($"{scripts}/{index}", sql);
        string[] options =
        [
            $"--init-command=SET sql_mode = '{SqlModes[variant % SqlModes.Length]}', max_statement_time = 20",
            variant / SqlModes.Length % 2 == 0 ? "--skip-comments" : "--comments",
            variant / SqlModes.Length / 2 % 2 == 0 ? "--skip-named-commands" : "--named-commands",
        ];
        var sources = string.Concat(statements.Select((_, index) => $"source scripts/{index}\n"));
        var (_, errors) = await RunMariaDbAsync([.. options, "-D", "differential", "-e", sources, "--force"]);
        return errors.Count(line => line.StartsWith("ERROR", StringComparison.Ordinal));
    }

    public override async Task<string[]> ListFunctionsAsync() =>
        (await RunMariaDbAsync(["-e", "SELECT lower(`function`) FROM information_schema.sql_functions ORDER BY 1"])).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public override async ValueTask DisposeAsync()
    {
        await CloseIdleSessionAsync();
        await base.DisposeAsync();
    }

    protected override async Task CreateObjectsAsync()
    {
        await CloseIdleSessionAsync();
        await server.ExecuteScalarAsync("""
            CREATE OR REPLACE DATABASE differential; USE differential; CREATE USER IF NOT EXISTS idle@localhost;
            CREATE TABLE t (id int, name text); INSERT INTO t VALUES (1, 's'), (2, 't'); CREATE SEQUENCE s NOCACHE;
            CREATE FUNCTION bump() RETURNS bigint RETURN nextval(s);
            """);
        _idleSession = new MySqlConnection($"Server={server.SocketPath};ConnectionProtocol=UnixSocket;UserID=idle;Pooling=false");
        await _idleSession.OpenAsync();
    }

    protected override async Task<string> ReadDatabaseStateAsync()
    {
        var (output, errors) = await RunMariaDbAsync(["-D", "differential", "-e", "SHOW TABLES; SELECT * FROM t; SELECT * FROM s; SHOW DATABASES"]);
        return $"{output} {string.Concat(errors)} idle session: {await _idleSession!.PingAsync()}";
    }

    private Task<(string Output, string[] Errors)> RunMariaDbAsync(string[] arguments) =>
        RunClientAsync("mariadb", ["--no-defaults", $"--socket={server.SocketPath}", $"--user={server.User}", "-N", .. arguments]);

    private ValueTask CloseIdleSessionAsync() => _idleSession?.DisposeAsync() ?? ValueTask.CompletedTask;
}
