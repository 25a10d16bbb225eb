namespace Cavra.Actors.SystemTests.Databases;

/// <summary>
/// Runs generated steps that archive rows, remove them and then fail, through Cavra and through the native client.
/// <c>CAVRA_SQL_SEQUENCES=COUNT:SEED</c> sets the sequences for each server.
/// </summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class SqlArchiveSequenceTests(DatabaseInstallationFixture fixture, ITestOutputHelper output)
{
    private const string CreateTables = """
        CREATE TABLE ~.orders (id int PRIMARY KEY); CREATE TABLE ~.archive (id int PRIMARY KEY); CREATE TABLE ~.jobs (id int PRIMARY KEY);
        INSERT INTO ~.orders VALUES (1), (2), (3), (4), (5), (6); INSERT INTO ~.jobs VALUES (0)
        """;

    private const string ListKept = "SELECT id FROM ~.orders UNION SELECT id FROM ~.archive";

    [Theory]
    [InlineData(true)]
    [NightlyData(false)]
    public async Task GeneratedJobs_KeepTheRowsThatTheNativeClientKeeps(bool isPostgres)
    {
        var settings = Array.ConvertAll((Environment.GetEnvironmentVariable("CAVRA_SQL_SEQUENCES") ?? "3:1").Split(':'), int.Parse);
        using var target = await (isPostgres ? SqlTarget.AddPostgresAsync(fixture) : SqlTarget.AddMariaDbAsync(fixture));
        var outcomes = new List<string>();
        foreach (var seed in Enumerable.Range(settings[1], settings[0]))
            outcomes.Add(await CompareAsync(target, seed, isPostgres));
        output.WriteLine(string.Join(' ', outcomes.CountBy(outcome => outcome)));
    }

    private static List<(string Sql, string Fields)> GenerateSteps(int seed, bool isPostgres)
    {
        var random = new Random(seed);
        string Reverse(string sql) => isPostgres && random.Next(2) == 0 ? "rollback: auto" : $"rollback: {{sql: {SqlTarget.Quote(sql)}}}";

        var filter = $"WHERE id > {random.Next(5)}";
        var delete = $"DELETE FROM ~.orders {filter}";
        List<(string Sql, string Fields)> steps =
        [
            ($"INSERT INTO ~.archive SELECT id FROM ~.orders {filter}", Reverse("DELETE FROM ~.archive WHERE id > 0")),
            (seed % 3) switch
            {
                0 => (delete, Reverse("INSERT INTO ~.orders SELECT id FROM ~.archive")),
                1 => ("TRUNCATE ~.orders", "irreversible: true"),
                _ => (delete, ""),
            },
        ];
        steps.Insert(random.Next(3), ("INSERT INTO ~.jobs VALUES (1)", Reverse("DELETE FROM ~.jobs WHERE id = 1")));
        steps.Insert(random.Next(4), ("SELECT count(*) FROM ~.archive", ""));
        steps.Add((random.Next(2) == 0 ? "INSERT INTO ~.jobs VALUES (0)" : "SELECT missing FROM ~.archive", "on_failure: rollback"));
        return steps;
    }

    private async Task<string> CompareAsync(SqlTarget target, int seed, bool isPostgres)
    {
        var steps = GenerateSteps(seed, isPostgres);
        var setup = isPostgres
            ? $"DROP SCHEMA IF EXISTS ~ CASCADE; CREATE SCHEMA ~; {CreateTables}; GRANT USAGE ON SCHEMA ~ TO reader, writer; "
                + "GRANT ALL ON ALL TABLES IN SCHEMA ~ TO writer; GRANT SELECT ON ALL TABLES IN SCHEMA ~ TO reader"
            : $"DROP DATABASE IF EXISTS ~; CREATE DATABASE ~; {CreateTables}";
        await target.QueryAsync($"{ForPlain(setup)}; {ForManaged(setup)}");
        foreach (var (index, step) in steps.Index())
            (await target.TryRunNativeAsync(ForPlain(step.Sql))).ShouldBe(index < steps.Count - 1, step.Sql);
        var yaml = ForManaged("steps:\n" + string.Concat(steps.Select(step => $"- {{sql: {SqlTarget.Quote(step.Sql)}, {step.Fields}}}\n")));

        var run = await target.RunAsync(yaml);

        if (run.State == "paused")
            await fixture.Client.CancelSessionAsync(run.Id);
        var description = $"CAVRA_SQL_SEQUENCES=1:{seed}\n{yaml}\n{run.Summary}";
        var countLost = $"SELECT count(*) FROM ({ForPlain(ListKept)}) AS kept WHERE id NOT IN ({ForManaged(ListKept)})";
        (await target.QueryAsync(countLost)).ShouldBe("0", description);
        run.State.ShouldBe(seed % 3 == 0 ? "failed" : "paused", description);
        return run.State;
    }

    private static string ForPlain(string sql) => sql.Replace("~", "plain_archive");

    private static string ForManaged(string sql) => sql.Replace("~", "managed_archive");
}
