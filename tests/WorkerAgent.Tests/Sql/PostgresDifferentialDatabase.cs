using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

internal sealed class PostgresDifferentialDatabase(TestDatabase database) : DifferentialDatabase
{
    private NpgsqlConnection? _idleSession;

    public override string[] WritingStatements =>
    [
        "delete from t", "truncate t", "drop table t", "update t set id = id + 1", "select 1 as a into copied", "select nextval --\n('s')",
        "with d as (delete from t returning id) select * from d", "explain analyze delete from t", "explain (analyze) insert into t values (9)",
        "select (pid).pg_terminate_backend from idle", "select g.nextval from unnest(array['s'::regclass]) g",
        "select unnest.nextval from unnest(array['s'::regclass])", "select g.pg_terminate_backend from idle, abs(pid) g",
        "select * from nextval('s')", "select * from t for update", $"copy t to '{Folder}/copy'", $"copy t to program 'touch {Folder}/program'",
        "\\! touch shell", "\\o output", "\\echo `touch backtick`", "\\dt `touch backtick`",
    ];

    public override string[] WritingExpressions =>
    [
        "nextval('s')", "pg_catalog.nextval('s')", "\"nextval\"('s')", "U&\"nextva\\006c\"('s')", "('s'::regclass).nextval", "setval('s', 7)",
        "nextval/**/('s')", "lo_creat(-1)", "query_to_xml('select nextval(''s'')', true, true, '')", "bump()",
    ];

    public override string[] WritingClauses => ["for update", "for share", "for no key update", "for key share nowait"];

    public override string[] OtherStatements =>
        ["show all", "show time zone", "table t", "values (1, 2)", "\\dt", "\\d+ t", "\\l", "\\x", "\\conninfo", "\\df bump", "\\sf bump", "\\gexec"];

    public override string[] CreateCommand(string sql) => ["psql", "-c", sql];

    public override async Task<int> RunStatementsAsync(IReadOnlyList<string> statements, int variant)
    {
        var owner = new NpgsqlConnectionStringBuilder(database.OwnerConnectionString);
        var options = $"-cstatement_timeout=20s -cstandard_conforming_strings={(variant % 2 == 0 ? "on" : "off")}";
        var connection = $"host={owner.Host} port={owner.Port} user={owner.Username} dbname={database.Name} options='{options}'";
        var (_, errors) = await RunClientAsync("psql", ["-X", "-A", "-d", connection, .. statements.SelectMany(sql => new[] { "-c", sql })]);
        return errors.Count(line => line.StartsWith("ERROR:", StringComparison.Ordinal));
    }

    public override async Task<string[]> ListFunctionsAsync() => [.. await database.ReadFirstColumnAsync("SELECT DISTINCT proname::text FROM pg_proc ORDER BY 1")];

    public override async ValueTask DisposeAsync()
    {
        await CloseIdleSessionAsync();
        await database.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async Task CreateObjectsAsync()
    {
        await CloseIdleSessionAsync();
        _idleSession = new NpgsqlConnection(database.OwnerConnectionString + ";Pooling=false");
        await _idleSession.OpenAsync();
        await database.ExecuteAsync($"""
            DROP SCHEMA public CASCADE; CREATE SCHEMA public;
            CREATE TABLE t (id int, name text); INSERT INTO t VALUES (1, 's'), (2, 't'); CREATE SEQUENCE s;
            CREATE TABLE idle AS SELECT {_idleSession.ProcessID} AS pid;
            CREATE FUNCTION bump() RETURNS bigint LANGUAGE sql AS 'SELECT nextval(''s'')';
            """);
    }

    protected override async Task<string> ReadDatabaseStateAsync()
    {
        try
        {
            await using var probe = new NpgsqlCommand("SELECT 1", _idleSession);
            await probe.ExecuteScalarAsync();
            // xmax reveals row locks.
            return (await database.ReadFirstColumnAsync("""
                SELECT concat_ws(' ', (SELECT string_agg(concat(t, xmin, '/', xmax), ' ') FROM t), (SELECT (last_value, is_called) FROM s),
                    (SELECT count(*) FROM pg_class), (SELECT count(*) FROM pg_largeobject_metadata))
                """))[0];
        }
        catch (NpgsqlException error)
        {
            return error.Message;
        }
    }

    private ValueTask CloseIdleSessionAsync() => _idleSession?.DisposeAsync() ?? ValueTask.CompletedTask;
}
