using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases;

/// <summary>Compares the translation of <c>\d</c> with what psql and <c>SHOW CREATE TABLE</c> print.</summary>
[Trait("Tier", "Slow")]
public sealed partial class BackslashCommandTests(MySqlServers servers) : IClassFixture<MySqlServers>
{
    private const string PostgresSchema = """
        CREATE TABLE users (id int PRIMARY KEY);
        CREATE TABLE orders (
            id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, total numeric(10, 2) NOT NULL DEFAULT 0 CHECK (total >= 0), n serial,
            code varchar(8) COLLATE "POSIX" UNIQUE DEFERRABLE, owner int REFERENCES users ON DELETE CASCADE, made timestamp(3)[], span int4range,
            twice int GENERATED ALWAYS AS (owner * 2) STORED, EXCLUDE USING gist (span WITH &&));
        CREATE INDEX ON orders (lower(code)) WHERE total > 5; COMMENT ON COLUMN orders.total IS 'With tax';
        CREATE TRIGGER quiet BEFORE UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
        ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON orders FOR UPDATE TO writer USING (owner = 1) WITH CHECK (total < 9);
        CREATE TABLE items (day int, purchase bigint REFERENCES orders) PARTITION BY RANGE (day);
        CREATE TABLE items_1 PARTITION OF items FOR VALUES FROM (1) TO (9);
        CREATE VIEW large AS SELECT id FROM orders WHERE total > 100; CREATE MATERIALIZED VIEW kept AS SELECT 1 AS one
        """;

    private const string MySqlSchema = """
        CREATE TABLE users (id int PRIMARY KEY, CONSTRAINT known CHECK (id > 0));
        CREATE TABLE orders (
            id bigint unsigned AUTO_INCREMENT PRIMARY KEY, total decimal(10, 2) NOT NULL DEFAULT 0, code varchar(8), owner int,
            UNIQUE KEY by_code (code(4), owner), CONSTRAINT positive CHECK (total >= 0),
            CONSTRAINT owned FOREIGN KEY (owner) REFERENCES users (id) ON DELETE CASCADE);
        CREATE TABLE items (purchase bigint unsigned, CONSTRAINT part FOREIGN KEY (purchase) REFERENCES orders (id));
        CREATE TRIGGER quiet BEFORE UPDATE ON orders FOR EACH ROW SET NEW.total = 1;
        CREATE VIEW large AS SELECT id FROM orders WHERE total > 100;
        """;

    // Cavra words its headings differently.
    private static readonly string[] PsqlWords =
        ["primary", "key", "unique", "constraint", "not", "null", "table", "policy", "partition", "of", "number", "use", "d", "to", "list", "them"];

    public static TheoryData<string> Engines => [.. MySqlServers.Engines];

    [Fact]
    public async Task Describe_OnPostgres_HasEveryFactThatPsqlPrints()
    {
        await using var server = await TargetPostgresServer.StartAsync();
        await server.ExecuteAsync(PostgresSchema);

        foreach (var command in new[] { @"\d orders", @"\d users", @"\d items", @"\d items_1", @"\d large", @"\d+ large", @"\d+ kept" })
        {
            var lines = (await RunAsync(Translate(command, PostgresEngine.Instance))).Split('\n').Select(ListWords).ToList();
            var facts = (await RunAsync(command)).Split('\n').Skip(2)
                .Where(line => !line.EndsWith(':') && !line.Contains("Access method", StringComparison.Ordinal))
                .Where(line => !line.StartsWith("Partition constraint", StringComparison.Ordinal));
            // psql spreads a policy over several lines, so each of its lines must be within one of Cavra's.
            foreach (var words in facts.Select(line => ListWords(line).Except(PsqlWords).ToList()))
                lines.Exists(line => line.IsSupersetOf(words)).ShouldBeTrue($"{command}: {string.Join(' ', words)}");
        }

        (await RunAsync(Translate(@"\d+ orders", PostgresEngine.Instance))).ShouldContain("|total|numeric(10,2)|NO|0|main|With tax");
        foreach (var command in new[] { @"\dt", @"\d" })
            ListNames(await RunAsync(Translate(command, PostgresEngine.Instance))).ShouldBe(ListNames(await RunAsync(command)), command);

        Task<string> RunAsync(string script) => server.RunPsqlAsync("writer", $"\\set QUIET on\n\\pset format unaligned\n{script}\n");

        static List<string> ListNames(string output) =>
            [.. output.Split('\n').Where(line => line.StartsWith("public|", StringComparison.Ordinal)).Select(line => line.Split('|')[1])];
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Describe_OnMySql_HasTheColumnsKeysChecksAndTriggers(string engine)
    {
        var database = await servers.CreateDatabaseAsync(engine, MySqlSchema);

        var orders = await RunAsync(@"\d orders");

        foreach (var column in await database.QueryAsync("SHOW COLUMNS FROM orders"))
            orders.ShouldMatch($@"\|{column[0]}\|\w+\|{column[2]}\|({column[4]}|NULL)\|{Regex.Escape(column[1])}\|{column[5]}");
        orders.ShouldContain("primary key|PRIMARY|BTREE (id)\nunique index|by_code|BTREE (code(4), owner)\n");
        orders.ShouldMatch(@"check\|positive\|CHECK \(+`total` >= 0");
        orders.ShouldContain("foreign key|owned|CONSTRAINT owned FOREIGN KEY (owner) REFERENCES users (id) ON DELETE CASCADE");
        orders.ShouldContain("referenced by|items|CONSTRAINT part FOREIGN KEY (purchase) REFERENCES orders (id)");
        orders.ShouldContain("trigger|quiet|BEFORE UPDATE FOR EACH ROW SET NEW.total = 1");
        orders.ShouldNotContain("known");
        (await RunAsync(@"\d+ large")).ShouldMatch("view definition.*> 100");
        (await RunAsync(@"\dt")).ShouldNotContain($"{database.Name}|large");
        (await RunAsync(@"\d")).ShouldContain($"{database.Name}|large");

        async Task<string> RunAsync(string command) =>
            string.Join('\n', (await database.QueryAsync(Translate(command, MySqlEngine.Instance))).Select(row => string.Join('|', row)));
    }

    private static string Translate(string command, SqlEngine engine)
    {
        var sql = SqlClientCommands.Translate(command, engine).ShouldNotBeNull();
        SqlScript.SplitText(sql, engine).ShouldAllBe(statement => SqlScript.IsProvenRead(statement, engine));
        SqlDataLossDetector.DestroysData(sql, engine).ShouldBeFalse();
        return sql;
    }

    private static HashSet<string> ListWords(string line) => [.. WordRegex().Matches(line).Select(match => match.Value.ToLowerInvariant())];

    [GeneratedRegex(@"\w+|[<>=&*]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex WordRegex();
}
