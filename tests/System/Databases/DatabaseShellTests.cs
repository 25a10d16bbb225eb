using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class DatabaseShellTests(DatabaseInstallationFixture fixture)
{
    private const string Prompt = "=>";

    [Fact]
    public async Task Transaction_TypedLineByLine_RunsAfterOneApproval_AndIsUndone()
    {
        TestPrograms.Require("tmux");
        using var database = new DbaDatabase(fixture, null);
        await database.CreateAsync("CREATE TABLE jobs (id serial PRIMARY KEY, n int); INSERT INTO jobs (n) VALUES (10), (20)");
        await using var terminal = new TmuxTerminal { FirstPrompt = Prompt };
        await terminal.StartAsync(fixture.Installation, "false", "shell", database.Name, "-t", database.Name);
        (await terminal.EnterAsync(@"\timing", Prompt)).ShouldNotContain("cavra:");
        (await terminal.EnterAsync(@"\c other", Prompt)).ShouldContain("shell other");
        (await terminal.EnterAsync("SELECT last_value FROM jobs_id_seq;", Prompt)).ShouldContain("last_value\n2\n");
        await terminal.EnterAsync("BEGIN; UPDATE jobs SET n = 11", ">");
        await terminal.EnterAsync("WHERE id = 1;", ">");
        await terminal.EnterAsync("COMMIT;", "[1 queued]");

        foreach (var (command, before, after) in new[] { (":submit", "30", "31"), (":undo", "31", "30") })
        {
            var run = (await terminal.EnterAsync(command, "waiting for approval")).Split(' ')[^1];
            (await database.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe(before);
            await fixture.RunAsync("approve", run);
            await terminal.WaitForAsync(Prompt);
            (await database.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe(after);
        }
    }

    [Theory]
    [InlineData("psql")]
    [InlineData("mariadb")]
    public async Task TutorialSessions_EndAsInTheClient_OrAreRefusedFirst(string client)
    {
        TestPrograms.Require("tmux");
        using var database = await CreateShopAsync(client);

        await new ClientComparison(fixture, database, client).CompareAsync(database.Name, Prompt, quickCount: 2);
    }

    [Fact]
    public async Task Variable_WorksWithinItsQueue_AndIsRefusedAfterIt()
    {
        TestPrograms.Require("tmux");
        using var database = await CreateShopAsync("mariadb");
        await using var terminal = new TmuxTerminal { FirstPrompt = Prompt };
        await terminal.StartAsync(fixture.Installation, "false", "shell", database.Name, "-t", database.Name);
        var prompt = new PromptDriver(terminal, fixture.Client);
        const string Use = "INSERT INTO audit VALUES (LAST_INSERT_ID(), @amount);";

        await prompt.PasteAsync("SET @amount = (SELECT 7);", "INSERT INTO accounts (name) VALUES ('ann');", Use, ":submit");
        (await prompt.PasteAsync(Use, ":submit")).ShouldContain("state_not_kept");
        await prompt.PasteAsync("SET autocommit=0;", "DELETE FROM audit WHERE amount = 7;", "ROLLBACK;", ":submit");

        (await database.AdministerAsync("SELECT * FROM audit")).ShouldBe("1\t7");
        prompt.Requests.ShouldBe(1);
    }

    [Fact]
    public async Task SharedConnection_FailsWithoutACleanRollback_SaysWhereItEnded()
    {
        TestPrograms.Require("tmux");
        using var database = await CreateShopAsync("mariadb");
        await using var terminal = new TmuxTerminal { FirstPrompt = Prompt };
        await terminal.StartAsync(fixture.Installation, "false", "shell", database.Name, "-t", database.Name);
        const string Failing = "INSERT INTO accounts (name) VALUES ('ann'), ('ann')";

        var screen = await new PromptDriver(terminal, fixture.Client).PasteAsync(
            "CREATE TEMPORARY TABLE stage (n int) ENGINE=MEMORY;", "INSERT INTO stage VALUES (7);", "INSERT INTO audit SELECT 'first', n FROM stage;",
            "DELETE FROM stage;", $"{Failing};", "INSERT INTO audit VALUES ('later', 1);", ":submit");

        screen.ShouldContain($"connection ended at: {Failing}");
        screen.ShouldNotContain("were rolled back");
        screen.ShouldNotContain("('later', 1);  (destroys data");
        screen.ShouldContain("DELETE FROM stage;  (destroys data");
        (await database.AdministerAsync("SELECT count(*) FROM audit")).ShouldBe("0");
    }

    private async Task<DbaDatabase> CreateShopAsync(string client)
    {
        var database = new DbaDatabase(fixture, client == "psql" ? null : await fixture.GetMariaDbAsync());
        await database.CreateAsync("""
            CREATE TABLE accounts (id serial PRIMARY KEY, name varchar(50) UNIQUE, balance int);
            CREATE TABLE orders (id serial PRIMARY KEY, account_id int, total int, status varchar(20));
            CREATE TABLE audit (note varchar(100), amount int)
            """);
        if (client == "mariadb")
            await database.AdministerAsync($"GRANT CREATE TEMPORARY TABLES, LOCK TABLES ON {database.Name}.* TO {database.Writer}");
        return database;
    }

    private sealed class ClientComparison(DatabaseInstallationFixture fixture, DbaDatabase database, string client)
        : PromptComparison(fixture.Installation, fixture.Client, client + ".txt")
    {
        private readonly string _restart = client == "psql" ? "RESTART IDENTITY" : "";

        // One session in ten uses \gset or \gexec, whose SQL is not known at the approval.
        protected override double MaxRefusedShare => client == "psql" ? 0.15 : base.MaxRefusedShare;

        protected override string[] GetRealCommand() =>
            ["env", "PAGER=cat", "PSQL_HISTORY=/dev/null", "MYSQL_HISTFILE=/dev/null", .. database.GetClientCommand(isWriter: true)];

        // Generated keys are compared by what they refer to, because a preview and a rolled-back insert use up different numbers.
        protected override Task<string> ReadAndResetAsync() => database.AdministerAsync($"""
            SELECT name, balance FROM accounts ORDER BY id;
            SELECT a.name, total, status FROM orders o LEFT JOIN accounts a ON a.id = account_id ORDER BY 1, 2, 3;
            SELECT note, CASE WHEN note = 'created' THEN 0 ELSE amount END, a.name
            FROM audit LEFT JOIN accounts a ON note = 'created' AND a.id = amount ORDER BY 1, 2, 3;
            TRUNCATE accounts {_restart}; TRUNCATE orders {_restart}; TRUNCATE audit;
            INSERT INTO accounts (name, balance) VALUES ('ann', 100), ('bob', 50), ('cy', 0);
            INSERT INTO orders (account_id, total, status) VALUES (1, 30, 'new'), (2, 20, 'paid'), (2, 5, 'new')
            """);
    }
}
