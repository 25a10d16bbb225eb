using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>
/// Compares the SQL classifier with the real clients and servers. <c>CAVRA_SQL_DIFFERENTIAL=COUNT[:SEED]</c> sets the number of read-only
/// statements to run per database and the random seed.
/// </summary>
[Collection(nameof(SqlSteps))]
[Trait("Tier", "Slow")]
public sealed class SqlDifferentialTests(SqlSteps sql, ITestOutputHelper output)
{
    private const int BatchSize = 200;
    private const int MaxCandidatesPerStatement = 50;

    private static readonly int[] Settings =
        [.. (Environment.GetEnvironmentVariable("CAVRA_SQL_DIFFERENTIAL") ?? "800").Split(':').Select(n => int.Parse(n, CultureInfo.InvariantCulture)), 1];

    public static TheoryData<string> Clients => ["psql", "mariadb", "sqlite3"];

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task StatementsClassifiedAsReadOnly_RunWithoutRestrictions_ChangeNothing(string client)
    {
        await using var database = await CreateDatabaseAsync(client);
        var (count, seed) = (Settings[0], Settings[1]);
        var functions = await database.ListFunctionsAsync();
        var generator = new SqlGenerator(new Random(seed), database, functions, [.. functions.Where(f => IsReadOnly(database, $"select {f}(1)"))]);
        var before = await database.ReadStateAsync();
        var (generated, ran, failed) = (0, 0, 0);

        var candidates = Enumerable.Range(0, count * MaxCandidatesPerStatement).Select(_ => generator.Next());
        var accepted = candidates.Where(statement => ++generated > 0 && IsReadOnly(database, statement)).Take(count);
        foreach (var (variant, batch) in accepted.Chunk(BatchSize).Index())
        {
            failed += await database.RunAsync(batch, variant);
            ran += batch.Length;
            if (await database.ReadStateAsync() != before)
                Assert.Fail($"Seed {seed}, batch {variant} changed something: {await FindWriterAsync(database, batch, variant) ?? string.Join('\n', batch)}");
        }

        output.WriteLine($"{client}: seed {seed}, {generated} generated, {ran} classified as read-only and run, {failed} of those rejected by the server");
        ran.ShouldBe(count);
        failed.ShouldBeLessThan(ran * 3 / 4, "too few of the generated statements are valid");
    }

    /// <summary>Also verifies that the state snapshot detects each kind of change.</summary>
    [Theory]
    [MemberData(nameof(Clients))]
    public async Task StatementsThatReallyWrite_AreNotReadOnly(string client)
    {
        await using var database = await CreateDatabaseAsync(client);

        var statements = database.WritingStatements.Concat(database.WritingExpressions.Select(e => $"select {e} from t")).ToList();
        var unnoticed = new List<string>();
        foreach (var statement in statements)
        {
            if (await FindWriterAsync(database, [statement], variant: 0) is null)
                unnoticed.Add(statement);
        }

        unnoticed.ShouldBeEmpty();
        statements.ShouldAllBe(statement => !IsReadOnly(database, statement));
    }

    private static bool IsReadOnly(DifferentialDatabase database, string statement) => ReadOnlyStepAnalyzer.IsReadOnly(
        new PolicyQuestion { Profile = EnvironmentProfile.DevFlex, Command = new StepCommand { Argv = [.. database.CreateCommand(statement)] } },
        PolicyData.Default);

    private static async Task<string?> FindWriterAsync(DifferentialDatabase database, string[] statements, int variant)
    {
        await database.ResetAsync();
        var before = await database.ReadStateAsync();
        foreach (var statement in statements)
        {
            await database.RunAsync([statement], variant);
            if (await database.ReadStateAsync() != before)
                return statement;
        }

        return null;
    }

    private async Task<DifferentialDatabase> CreateDatabaseAsync(string client)
    {
        Assert.SkipUnless(File.Exists($"/usr/bin/{client}"), $"{client} is not installed");
        Assert.SkipWhen(client == "mariadb" && MariaDbServer.Obstacle is not null, "the MariaDB server is not installed");
        DifferentialDatabase database = client switch
        {
            "psql" => new PostgresDifferentialDatabase(await TestDatabase.CreateAsync(migrated: false)),
            "mariadb" => new MariaDbDifferentialDatabase(sql.MariaDb),
            _ => new SqliteDifferentialDatabase(),
        };
        await database.ResetAsync();
        return database;
    }
}
