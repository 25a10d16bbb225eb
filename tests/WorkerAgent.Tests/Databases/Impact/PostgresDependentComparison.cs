using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Impact;

/// <summary>Compares estimates with every table that the server locks, and with whether it reads or rewrites rows.</summary>
internal static class PostgresDependentComparison
{
    private const string Schema = """
        CREATE TABLE members (
            id int PRIMARY KEY, mail varchar(20), nick varchar(20), code varchar(20) UNIQUE, plain varchar(20), sorted varchar(20) COLLATE "POSIX",
            age numeric(4) CHECK (age > 0), loose varchar(20), proven int CONSTRAINT filled CHECK (proven IS NOT NULL), span cidr, shown int);
        INSERT INTO members SELECT n, n, n, n, n, n, 1, n, n, '10.0.0.0/8', n FROM generate_series(1, 50) n;
        CREATE INDEX ON members (lower(mail)); CREATE INDEX ON members (id) WHERE nick <> ''; CREATE INDEX ON members (plain);
        CREATE INDEX ON members (sorted); CREATE INDEX ON members (span); CREATE UNIQUE INDEX by_loose ON members (loose);
        ALTER TABLE members ADD CHECK (loose <> '') NOT VALID;
        CREATE TABLE visits (
            id int PRIMARY KEY, who int CONSTRAINT visitor REFERENCES members, code varchar(20) REFERENCES members (code), spare int,
            loose varchar(20) REFERENCES members (loose));
        INSERT INTO visits VALUES (1, 1, '1', 1, '1');
        CREATE TABLE clicks (visit int REFERENCES visits); INSERT INTO clicks VALUES (1);
        CREATE VIEW seen AS SELECT shown FROM members; CREATE MATERIALIZED VIEW kept AS TABLE seen; CREATE VIEW outer_view AS TABLE kept;
        CREATE TABLE logs (day int PRIMARY KEY, who int CONSTRAINT author REFERENCES members, tag varchar(9)) PARTITION BY RANGE (day);
        CREATE TABLE logs_1 PARTITION OF logs FOR VALUES FROM (0) TO (10); CREATE TABLE logs_2 PARTITION OF logs FOR VALUES FROM (10) TO (20);
        CREATE TABLE logs_rest PARTITION OF logs DEFAULT; CREATE INDEX by_tag ON logs (tag); INSERT INTO logs VALUES (1, 1, 'a'), (99, 1, 'b');
        CREATE TABLE days (day int PRIMARY KEY) PARTITION BY LIST (day); CREATE TABLE days_1 PARTITION OF days FOR VALUES IN (1);
        CREATE TABLE notes (day int CONSTRAINT dated REFERENCES days); INSERT INTO days VALUES (1); INSERT INTO notes VALUES (1);
        CREATE TABLE base (id int, name varchar(9)); CREATE TABLE heir (who int REFERENCES members) INHERITS (base);
        CREATE INDEX ON heir (lower(name)); INSERT INTO base VALUES (1, 'a'); INSERT INTO heir VALUES (1, 'a', 1)
        """;

    private const string TablesSql = """
        SELECT oid, oid::regclass::text, coalesce(pg_relation_filenode(oid), 0), pg_stat_get_xact_tuples_returned(oid)
        FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'm', 'v')
        """;

    private const string LocksSql = """
        SELECT relation, bool_or(mode = 'AccessExclusiveLock')::text FROM pg_locks
        WHERE pid = pg_backend_pid() AND relation IS NOT NULL
            AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
        GROUP BY 1
        """;

    private static readonly string[] Statements =
    [
        "DROP TABLE clicks", "DROP TABLE IF EXISTS visits, clicks", "DROP TABLE visits CASCADE", "DROP TABLE members CASCADE", "DROP TABLE logs",
        "DROP TABLE logs_1", "DROP TABLE notes", "DROP TABLE days CASCADE", "DROP TABLE heir", "DROP TABLE base CASCADE", "DROP VIEW seen CASCADE",
        "DROP MATERIALIZED VIEW kept CASCADE", "DROP INDEX by_loose CASCADE", "DROP INDEX by_tag",
        "TRUNCATE clicks", "TRUNCATE visits CASCADE", "TRUNCATE TABLE members RESTART IDENTITY CASCADE", "TRUNCATE days_1 CASCADE", "TRUNCATE base",
        "TRUNCATE ONLY base", "TRUNCATE logs_1",
        "ALTER TABLE visits DROP CONSTRAINT visitor", "ALTER TABLE visits DROP CONSTRAINT IF EXISTS visitor, DROP spare",
        "ALTER TABLE visits DROP COLUMN who", "ALTER TABLE visits DROP spare", "ALTER TABLE members DROP shown CASCADE",
        "ALTER TABLE members DROP CONSTRAINT members_pkey CASCADE", "ALTER TABLE members DROP code CASCADE",
        "ALTER TABLE logs DROP CONSTRAINT author", "ALTER TABLE notes DROP CONSTRAINT dated", "ALTER TABLE base DROP name",
        "ALTER TABLE members ALTER mail TYPE varchar(99)", "ALTER TABLE members ALTER nick TYPE text", "ALTER TABLE members ALTER plain TYPE text",
        "ALTER TABLE members ALTER sorted TYPE varchar(99)", "ALTER TABLE members ALTER age TYPE numeric(9)",
        "ALTER TABLE members ALTER loose TYPE varchar(99)", "ALTER TABLE members ALTER code TYPE text", "ALTER TABLE members ALTER id TYPE bigint",
        "ALTER TABLE visits ALTER code TYPE varchar(99)", "ALTER TABLE logs ALTER tag TYPE text", "ALTER TABLE base ALTER name TYPE text",
        "ALTER TABLE members ALTER proven SET NOT NULL", "ALTER TABLE members ALTER age SET NOT NULL", "ALTER TABLE members ALTER id SET NOT NULL",
        "ALTER TABLE ONLY base ALTER name SET DEFAULT 'x'", "ALTER TABLE base ADD UNIQUE (id)", "ALTER TABLE base ADD CHECK (id > 0)",
        "ALTER TABLE logs RENAME TO journal", "ALTER TABLE base ADD FOREIGN KEY (id) REFERENCES days NOT VALID", "CREATE INDEX ON base (id)",
        "CREATE INDEX ON logs (who)", "CREATE TABLE logs_3 PARTITION OF logs FOR VALUES FROM (20) TO (30)",
        "CREATE TABLE days_2 PARTITION OF days FOR VALUES IN (2)",
    ];

    private static readonly string[][] UnknownScripts =
    [
        ["ALTER TABLE members ALTER span TYPE inet"],
        ["ALTER TABLE members ALTER proven SET NOT NULL, DROP CONSTRAINT filled"],
        ["CREATE INDEX ON members (upper(plain))", "ALTER TABLE members ALTER plain TYPE text"],
        ["ALTER TABLE visits RENAME TO trips", "ALTER TABLE trips ALTER spare TYPE bigint"],
    ];

    internal static async Task CompareAsync(TargetPostgresServer server, Func<Task<SqlSession>> openAsync)
    {
        await server.ExecuteAsync(Schema);
        await using var session = await openAsync();
        List<string> differences = [];
        foreach (var sql in Statements)
        {
            var estimates = await EstimateAsync(session, sql);
            differences.AddRange((await ListDifferencesAsync(session, sql, estimates)).Select(difference => $"{sql}: {difference}"));
        }

        string.Join('\n', differences).ShouldBeEmpty();
        foreach (var script in UnknownScripts)
            (await EstimateAsync(session, script))[0].Cost.ShouldBe(SchemaCost.Unknown, script[^1]);
        (await EstimateAsync(session, "TRUNCATE members CASCADE")).Where(table => table.IsEmptiedByCascade).Select(table => table.Name)
            .ShouldBe(["clicks", "heir", "logs", "visits"]);
    }

    /// <summary>Returns the estimates for the last statement.</summary>
    private static async Task<List<TableImpact>> EstimateAsync(SqlSession session, params string[] script)
    {
        var estimator = new PostgresCostEstimator(new PostgresCatalogReader(session));
        List<TableImpact> tables = [];
        foreach (var sql in script)
        {
            var statement = new PostgresImpactRules().ParseSchemaChange(new SqlTerms(sql, PostgresEngine.Instance)).ShouldNotBeNull(sql);
            tables = await estimator.EstimateAsync(statement, CancellationToken.None);
        }

        return tables;
    }

    private static async Task<List<string>> ListDifferencesAsync(SqlSession session, string sql, List<TableImpact> estimates)
    {
        await session.ExecuteAsync("BEGIN", CancellationToken.None);
        var before = await ReadAsync(TablesSql, 4);
        await session.ExecuteAsync(sql, CancellationToken.None);
        var after = await ReadAsync(TablesSql, 4);
        var locks = await ReadAsync(LocksSql, 2);
        await session.ExecuteAsync("ROLLBACK", CancellationToken.None);

        List<string> differences = [];
        foreach (var (id, table) in before)
        {
            var blocked = locks.GetValueOrDefault(id) switch
            {
                null => BlockedAccess.None,
                [_, "true"] => BlockedAccess.ReadsAndWrites,
                _ => BlockedAccess.Writes,
            };
            var estimated = estimates.Where(estimate => ListIds(estimate).Contains(id)).Select(each => each.Cost.Blocked).DefaultIfEmpty().Max();
            if (estimated != blocked)
                differences.Add($"{table[1]} blocks {blocked}, not {estimated}");
        }

        // A truncated table gets a new file too, but an empty one.
        foreach (var estimate in estimates.Where(_ => !sql.StartsWith("TRUNCATE", StringComparison.Ordinal)))
        {
            var work = ListIds(estimate).Where(after.ContainsKey).Select(FindWork).DefaultIfEmpty().Max();
            if (work != estimate.Cost.Work)
                differences.Add($"{estimate.Name} needs {work}, not {estimate.Cost.Work}");
        }

        return differences;

        TableWork FindWork(string id) =>
            before[id][2] != after[id][2] ? TableWork.Rewrite : before[id][3] != after[id][3] ? TableWork.Scan : TableWork.None;

        static string[] ListIds(TableImpact table) => table.Key.Trim('{', '}').Split(',');

        async Task<Dictionary<string, string[]>> ReadAsync(string query, int columnCount) =>
            (await session.QueryAsync(new(query, []), CancellationToken.None)).Chunk(columnCount).ToDictionary(row => row[0]);
    }
}
