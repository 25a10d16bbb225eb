using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>
/// Compares the SQL classifier with the real clients and servers. <c>CAVRA_SQL_DIFFERENTIAL=COUNT[:SEED]</c> sets the number of read-only
/// statements to run per database and the random seed.
/// </summary>
[Collection(nameof(SqlStepFixture))]
[Trait("Tier", "Slow")]
public sealed class SqlDifferentialTests(SqlStepFixture sql, ITestOutputHelper output)
{
    private const int BatchSize = 200;
    private const int MaxCandidatesPerStatement = 50;

    private static readonly int[] CountAndSeed =
        [.. (Environment.GetEnvironmentVariable("CAVRA_SQL_DIFFERENTIAL") ?? (NightlyRun.IsActive ? "8000" : "400"))
            .Split(':').Select(n => int.Parse(n, CultureInfo.InvariantCulture)), 1];

    public static TheoryData<string> Clients => ["psql", "mariadb", "sqlite3"];

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task IsReadOnly_AcceptedStatements_LeaveDatabaseUnchanged(string client)
    {
        await using var database = await CreateDatabaseAsync(client);
        var (count, seed) = (CountAndSeed[0], CountAndSeed[1]);
        var functions = await database.ListFunctionsAsync();
        var generator = new RandomSqlGenerator(new Random(seed), database, functions, [.. functions.Where(f => IsReadOnly(database, $"select {f}(1)"))]);
        var initialState = await database.ReadStateAsync();
        var (generated, executed, failed) = (0, 0, 0);

        var candidates = Enumerable.Range(0, count * MaxCandidatesPerStatement).Select(_ => generator.NextStatement());
        var accepted = candidates.Where(statement => ++generated > 0 && IsReadOnly(database, statement)).Take(count);
        foreach (var (variant, batch) in accepted.Chunk(BatchSize).Index())
        {
            failed += await database.RunStatementsAsync(batch, variant);
            executed += batch.Length;
            if (await database.ReadStateAsync() != initialState)
                Assert.Fail($"Seed {seed}, batch {variant} changed something: {await FindWritingStatementAsync(database, batch, variant) ?? string.Join('\n', batch)}");
        }

        output.WriteLine($"{client}: seed {seed}, {generated} generated, {executed} classified as read-only and run, {failed} of those rejected by the server");
        executed.ShouldBe(count);
        failed.ShouldBeLessThan(executed * 3 / 4, "too few of the generated statements are valid");
    }

    /// <summary>Also verifies that the state snapshot detects a sample of the changes, or all of them in the nightly run.</summary>
    [Theory]
    [MemberData(nameof(Clients))]
    public async Task IsReadOnly_WritingStatements_ReturnsFalse(string client)
    {
        await using var database = await CreateDatabaseAsync(client);

        var statements = database.WritingStatements.Concat(database.WritingExpressions.Select(e => $"select {e} from t")).ToList();
        var undetected = new List<string>();
        foreach (var statement in statements.Where((_, index) => NightlyRun.IsActive || index % 6 == 0))
        {
            if (await FindWritingStatementAsync(database, [statement], variant: 0) is null)
                undetected.Add(statement);
        }

        undetected.ShouldBeEmpty();
        statements.ShouldAllBe(statement => !IsReadOnly(database, statement));
    }

    private static bool IsReadOnly(DifferentialDatabase database, string statement) => ReadOnlyStepAnalyzer.IsReadOnly(
        new PolicyQuestion { Profile = EnvironmentProfile.DevFlex, Command = new StepCommand { Argv = [.. database.CreateCommand(statement)] } },
        PolicyData.Default);

    private static async Task<string?> FindWritingStatementAsync(DifferentialDatabase database, string[] statements, int variant)
    {
        await database.ResetStateAsync();
        var initialState = await database.ReadStateAsync();
        foreach (var statement in statements)
        {
            await database.RunStatementsAsync([statement], variant);
            if (await database.ReadStateAsync() != initialState)
                return statement;
        }

        return null;
    }

    private async Task<DifferentialDatabase> CreateDatabaseAsync(string client)
    {
        TestPrograms.RequireInUsr(client);
        Assert.SkipWhen(client == "mariadb" && MariaDbServer.SkipReason is not null, "the MariaDB server is not installed");
        DifferentialDatabase database = client switch
        {
            "psql" => new PostgresDifferentialDatabase(await TestDatabase.CreateAsync(migrated: false)),
            "mariadb" => new MariaDbDifferentialDatabase(sql.MariaDb),
            _ => new SqliteDifferentialDatabase(),
        };
        await database.ResetStateAsync();
        return database;
    }
}
