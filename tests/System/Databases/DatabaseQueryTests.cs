using System.Diagnostics;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Investigations;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class DatabaseQueryTests(DatabaseInstallationFixture fixture)
{
    [Fact]
    public async Task Query_SeveralPagesAsJson_EqualsTheServersOwnJson()
    {
        const string Sql = "SELECT *, id % 2 = 0 AS even, nullif(status, 'new') || E'\\n\"é😀' AS note, '' AS empty FROM orders ORDER BY id";

        var printed = await fixture.RunAsync("sql", "shop", Sql, "-o", "json");

        var expected = await fixture.QueryAsync($"SELECT json_agg(q) FROM ({Sql}) q");
        JsonNode.DeepEquals(JsonNode.Parse(printed), JsonNode.Parse(expected!)).ShouldBeTrue(printed[..300]);
    }

    [Fact]
    public async Task Query_SeveralOpenInvestigations_RunsWithoutTicket()
    {
        await fixture.AddDatabaseAsync("replica", fixture.Url, "staging", "--auto-approve-reads");

        await fixture.RunAsync("sql", "replica", "SELECT 1", "-t", "SQL-1");
        await fixture.RunAsync("sql", "replica", "SELECT 1", "-t", "SQL-2");
        (await fixture.RunAsync("sql", "replica", "SELECT 6 * 7")).ShouldMatch("(?s)no ticket.*42");
        (await fixture.RunFailingAsync("do", "--hosts", "nowhere", "-e", "staging", "--", "uptime")).ShouldMatch("hosts_invalid.*nowhere");
    }

    [Fact]
    public async Task Query_FormulaAndEscapeSequence_StayText()
    {
        (await fixture.RunAsync("sql", "shop", "SELECT '+4930123' a, '+49 30 123' b, '-1.5' c", "--csv"))
            .ShouldBe("a,b,c\n+4930123,+49 30 123,-1.5\n");
        (await fixture.RunFailingAsync("sql", "shop", "SELECT '-1+A1' a; SELECT 1", "--csv")).ShouldMention(@"output_not_intact ... \copy");
        (await fixture.RunFailingAsync("sql", "shop", "SELECT '=1+1' a, -5 b, NULL c, '' d, 'x,y' e", "--csv"))
            .ShouldStartWith("a,b,c,d,e\n'=1+1,-5,,\"\",\"x,y\"\noutput_not_intact: 1 value got a leading '");
        (await fixture.RunAsync("sql", "shop", "SELECT chr(27) || '[2J'")).ShouldNotContain('\e');
    }

    [Theory]
    [InlineData("SELECT 1 = 2 = 3", "syntax error at or near \"=\"")]
    [InlineData("SELECT * FROM pg_authid", "permission denied for table pg_authid")]
    [InlineData("SELECT 1 / (1500 - id) FROM orders", "division by zero")]
    [InlineData("SELECT count(*) FROM orders a, orders b, orders c", "time")]
    [InlineData("SELECT 1; COMMIT; SELECT 2", "one transaction")]
    public async Task Query_Fails_PrintsTheReason(string sql, string expected) =>
        (await fixture.RunFailingAsync("sql", "shop", sql, "--timeout", "2s")).ShouldContain(expected);

    [Theory]
    [InlineData("SELECT a.id FROM orders a, orders b, orders c")]
    [InlineData("SELECT string_agg(a.status, 'é') FROM orders a, customers b")]
    public async Task Query_AboveLimit_IsCutOffAndStoppedOnServer(string sql)
    {
        var output = await fixture.RunFailingAsync("sql", "shop", sql);

        output.ShouldContain("the result is incomplete");
        output.Length.ShouldBeLessThan(300_000);
        await fixture.WaitForSessionsAsync(0);
    }

    [Fact]
    public async Task Query_Cancelled_StopsOnServer()
    {
        using var response = await fixture.Client.SendWithoutRetryAsync(
            HttpMethod.Post, "/api/v1/commands", new() { ["database"] = "shop", ["command"] = "SELECT count(*) FROM orders a, orders b, orders c, orders d", ["timeout"] = "5m" });
        await fixture.WaitForSessionsAsync(1, "query LIKE '%orders d'");

        await fixture.Client.CancelSessionAsync((long)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!);

        await fixture.WaitForSessionsAsync(0);
    }

    [Fact]
    public async Task Query_CancelRequestIsLost_StopsOnServer()
    {
        await fixture.QueryAsync("""
            CREATE FUNCTION ignore_cancel() RETURNS int LANGUAGE plpgsql AS
                'BEGIN PERFORM pg_sleep(280); RETURN 1; EXCEPTION WHEN query_canceled THEN PERFORM pg_sleep(280); RETURN 1; END';
            CREATE VIEW stubborn AS SELECT ignore_cancel();
            GRANT SELECT ON stubborn TO PUBLIC
            """);
        using var response = await fixture.Client.SendWithoutRetryAsync(
            HttpMethod.Post, "/api/v1/commands", new() { ["database"] = "shop", ["command"] = "SELECT * FROM stubborn", ["timeout"] = "5m" });
        await fixture.WaitForSessionsAsync(1, "wait_event = 'PgSleep'");

        await fixture.Client.CancelSessionAsync((long)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["session_id"]!);

        await fixture.WaitForSessionsAsync(0);
    }

    [Fact]
    public async Task ReadUser_CanWrite_IsReportedAndStillCannotWrite()
    {
        await fixture.QueryAsync("""
            CREATE TABLE visits (n int);
            CREATE FUNCTION visit() RETURNS int LANGUAGE sql AS 'INSERT INTO visits VALUES (1) RETURNING n';
            CREATE VIEW counted AS SELECT visit()
            """);
        await fixture.AddDatabaseAsync("loose", fixture.Url, "dev", "--auto-approve-reads");
        (await fixture.RunAsync("db", "check", "loose")).ShouldNotContain("Warning: the read user");

        await fixture.RunAsync("db", "edit", "loose", "--read-user", "writer");

        (await fixture.RunAsync("db", "check", "loose")).ShouldContain("Warning: the read user writer can write");
        (await fixture.RunFailingAsync("sql", "loose", "SELECT * FROM counted")).ShouldContain("cannot execute INSERT in a read-only transaction");
        await fixture.RunAsync("db", "remove", "loose");
        (await fixture.RunAsync("credential", "list")).ShouldNotContain("db-loose");
    }

    [SshHostsFact]
    public async Task Query_DatabaseBehindJumpHost_ConnectsThroughIt()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("bastion"));
        await fixture.RunAsync("host", "add", $"bastion={hosts["bastion"].Address}", "--user", "deploy", "--env", "dev", "--yes", "--key-file", hosts.KeyFile);
        await fixture.AddDatabaseAsync("inner", "postgresql://127.0.0.1:15432/shop", "dev", "--jump-host", "bastion", "--auto-approve-reads");
        (await fixture.RunFailingAsync("sql", "inner", "SELECT 1")).ShouldContain("cannot connect to the database inner");
        // The port exists only in the jump host's network, until the hosts stop.
        using var forward = Process.Start(new ProcessStartInfo(
            "ssh", ["-F", hosts.SshConfigPath, "-R", $"15432:{fixture.SocketPath}", "bastion", "echo ready; cat"])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await forward.StandardOutput.ReadLineAsync();

        (await fixture.RunAsync("sql", "inner", "SELECT count(*) FROM orders", "--csv")).ShouldBe("count\n2000\n");
        await DumpTests.DownloadAsync(fixture, "inner", "inner.sql", "pg_dump", "--schema-only", "--table=orders");
        (await File.ReadAllTextAsync(Path.Combine(fixture.Installation.Data.Root, "inner.sql"))).ShouldContain("CREATE TABLE public.orders");
        (await fixture.RunFailingAsync("host", "remove", "bastion")).ShouldContain("inner");
    }

    [Fact]
    public async Task MarkdownRunbook_InputWithQuotes_IsSentAsParameter()
    {
        await File.WriteAllTextAsync(Path.Combine(fixture.Installation.Data.Root, "rb-echo.md"), """
            ---
            runbook:
              database: shop
              inputs: [{name: word, pattern: ".*"}]
            ---
            # Echo

            ```sql
            shop=> SELECT '{{inputs.word}}'::text AS word;
             word
            ------
             one
            ```
            """);
        await fixture.RunAsync("runbook", "apply", "rb-echo.md");

        var run = await fixture.Client.StartSessionAsync("ECHO-1", "rb-echo", "dev-flex", new() { ["word"] = "O'Brien'; SELECT 2 --" });

        await fixture.Client.WaitForEventAsync(run, "session.completed");
        (await fixture.RunAsync("run", "result", $"{run}", "--csv")).ShouldBe("word\nO'Brien'; SELECT 2 --\n");
    }

    [Fact]
    public async Task GuidedMode_SqlBlock_RunsInTheDatabase()
    {
        var page = Path.Combine(fixture.Installation.Data.Root, "wiki.md");
        await File.WriteAllTextAsync(page, "# Find\n\n```sql\n-- database: shop\nSELECT email FROM customers WHERE id = 7;\n```\n");
        using var cli = new GuidedCliProcess(fixture.Installation, false, "investigate", "WIKI-1", "-e", "dev", "--with", page, "--guided");

        await cli.PipeAsync("r\n");

        (await cli.WaitForExitAsync()).ShouldBe(0, cli.Output);
        cli.Output.ShouldContain("customer7@example.com");
    }
}
