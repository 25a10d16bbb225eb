using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Compares the files of <c>\copy</c> with those of psql.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed partial class SqlExportTests(DatabaseInstallationFixture fixture)
{
    private const string People = """
        CREATE TABLE people (id int PRIMARY KEY, name text, born date);
        INSERT INTO people VALUES (1, '@ann', '2001-02-03'), (2, '', NULL), (3, NULL, NULL), (4, 'zoë, "Z"
        second line', NULL)
        """;

    [Fact]
    public async Task Copy_InEachFormat_WritesTheSameBytesAsPsql()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync($"""
            {People}; ALTER TABLE people ADD twice int GENERATED ALWAYS AS (id * 2) STORED; ALTER DATABASE {db.Name} SET DateStyle = German;
            INSERT INTO people SELECT n, repeat(md5(n::text), 8) FROM generate_series(5, 12000) n
            """);
        string[] commands =
        [
            @"\copy people TO 'FILE' CSV HEADER", @"\COPY public.people (name, id) to FILE", @"\copy people TO 'FILE' WITH (FORMAT binary);",
            @"\copy (SELECT id, name FROM people WHERE name <> ') to x' ORDER BY id) TO 'FILE' (FORMAT csv, DELIMITER ';', ENCODING 'LATIN1')",
            "SET DateStyle = SQL;\n\\copy (SELECT born FROM people WHERE id < 0) TO 'FILE'",
            "-- All people\n/* weekly */\n\\copy people TO 'FILE' CSV -- no header",
        ];

        foreach (var command in commands)
        {
            var (run, file) = await ExportAsync(db, command);

            await db.AdministerAsync("SET client_encoding = UTF8;\n" + command.Replace("FILE", file + ".psql", StringComparison.Ordinal));
            var expected = await File.ReadAllBytesAsync(file + ".psql");
            (await File.ReadAllBytesAsync(file)).SequenceEqual(expected).ShouldBeTrue(command);
            (await fixture.RunAsync("run", "logs", $"{run}")).ShouldNotContain("@ann");
            (await fixture.TryRunAsync("run", "result", $"{run}")).Output.ShouldNotContain("@ann");
        }

        (await db.FailAsync("SELECT name FROM people WHERE id < 3", "--csv")).ShouldContain("'@ann");
        (await fixture.TryRunAsync("sql", db.Name, "SELECT name FROM people", "--csv")).Output.ShouldMatch(@"(?s)1 value got a leading.*incomplete.*\\copy");
    }

    [Fact]
    public async Task Copy_ThatCannotBeComplete_SavesNothing()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync($"{People}; CREATE TABLE private AS TABLE people; ALTER TABLE private ENABLE ROW LEVEL SECURITY");

        foreach (var source in new[] { "private", "(SELECT repeat('x', 999), 1 / (n - 5000) FROM generate_series(1, 9000) n)" })
        {
            var submitted = await db.ReadAsync($@"\copy {source} TO partial.csv", "--detach");
            var id = long.Parse(RunRegex().Match(submitted).Groups["id"].Value, System.Globalization.CultureInfo.InvariantCulture);
            await fixture.Client.ApproveStepAsync(id, 1);

            new SqlRun(await fixture.Client.WaitUntilSettledAsync(id)).Summary.ShouldContain("nothing was exported");
            await fixture.RunFailingAsync("cp", "--run", $"{id}", "partial.csv");
        }

        (await db.FailAsync(@"\copy (DELETE FROM people RETURNING *) TO x.csv")).ShouldContain("changes nothing");
        (await db.FailAsync(@"\copy nobody TO x.csv")).ShouldContain("nobody was asked");
        (await db.FailAsync(@"\copy people TO x.csv (FORMAT cvs)")).ShouldContain("nobody was asked");
        (await db.FailAsync(@"\copy people TO missing/x.csv")).ShouldContain("does not exist");
        (await db.FailAsync(@"\copy people TO PROGRAM 'gzip'")).ShouldContain("only to a file");
    }

    [Fact]
    public async Task Copy_CancelledOrLostOnTheServer_Fails_AndLeavesNothingThere()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync("""
            CREATE SEQUENCE gate;
            CREATE FUNCTION pass() RETURNS int LANGUAGE plpgsql SECURITY DEFINER AS $$
            BEGIN WHILE (SELECT last_value FROM gate) = 1 LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN 1; END $$;
            CREATE VIEW gated AS SELECT repeat('x', 999), CASE WHEN n = 3000 THEN pass() END FROM generate_series(1, 3000) n
            """);
        await using var server = NpgsqlDataSource.Create(fixture.Installation.Dev.Database);

        var cancelled = await StartAsync();
        await fixture.Client.CancelSessionAsync(cancelled);
        await DatabaseInstallationFixture.Poller.UntilAsync(async () => !await HasChunksAsync("SELECT 1", cancelled));

        var lost = await StartAsync();
        await HasChunksAsync("DELETE", lost);
        await db.AdministerAsync("SELECT setval('gate', 2)");
        new SqlRun(await fixture.Client.WaitUntilSettledAsync(lost)).Summary.ShouldMention("lost ... nothing was exported");

        async Task<long> StartAsync()
        {
            var submitted = await db.ReadAsync(@"\copy (SELECT * FROM gated) TO gated.csv", "--detach");
            var id = long.Parse(RunRegex().Match(submitted).Groups["id"].Value, System.Globalization.CultureInfo.InvariantCulture);
            await fixture.Client.ApproveStepAsync(id, 1);
            await DatabaseInstallationFixture.Poller.UntilAsync(() => HasChunksAsync("SELECT 1", id));
            return id;
        }

        async Task<bool> HasChunksAsync(string verb, long run)
        {
            await using var command = server.CreateCommand($"{verb} FROM copy_chunks WHERE copy_id LIKE 'download-{run}-%'");
            return await command.ExecuteScalarAsync() is not null;
        }
    }

    [Fact]
    public async Task Copy_FromMariaDb_WritesCsvAsPsqlDoes()
    {
        using var db = new DbaDatabase(fixture, await fixture.GetMariaDbAsync());
        await db.CreateAsync("SET NAMES utf8mb4; " + People.Replace("text", "text CHARSET utf8mb4", StringComparison.Ordinal));

        var (_, file) = await ExportAsync(db, @"\copy (SELECT * FROM `people` ORDER BY id) TO 'FILE' WITH (FORMAT csv, HEADER)");

        (await File.ReadAllTextAsync(file)).ShouldBe("id,name,born\n1,@ann,2001-02-03\n2,\"\",\n3,,\n4,\"zoë, \"\"Z\"\"\nsecond line\",\n");
        (await db.FailAsync(@"\copy people TO x.tsv")).ShouldContain("CSV HEADER");
    }

    [GeneratedRegex(@"--run (?<id>\d+)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RunRegex();

    private async Task<(long Run, string File)> ExportAsync(DbaDatabase db, string command)
    {
        var file = Path.Combine(fixture.Installation.Data.Root, $"export-{Guid.NewGuid():N}");
        var (_, submitted) = await fixture.TryRunAsync("sql", db.Name, command.Replace("FILE", file, StringComparison.Ordinal), "--detach");
        submitted.ShouldContain("waiting for approval");
        var id = long.Parse(RunRegex().Match(submitted).Groups["id"].Value, System.Globalization.CultureInfo.InvariantCulture);
        await db.ApproveAsync(new(await fixture.Client.WaitUntilSettledAsync(id)));
        await fixture.RunAsync("cp", "--run", $"{id}", file);
        return (id, file);
    }
}
