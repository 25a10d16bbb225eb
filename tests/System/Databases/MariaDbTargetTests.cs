using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class MariaDbTargetTests(DatabaseInstallationFixture fixture, MariaDbServer server) : IClassFixture<MariaDbServer>
{
    [Fact]
    public async Task MariaDb_WithPrintedGrantsAndTls_IsQueriedAndChanged()
    {
        Assert.SkipWhen(MariaDbServer.SkipReason is not null, MariaDbServer.SkipReason ?? "");
        using var proxy = new UnixSocketTcpProxy(server.SocketPath);
        await fixture.AddDatabaseAsync("maria", $"mariadb://127.0.0.1:{proxy.Port}/shop?sslmode=verify-full", "dev", "--auto-approve-reads");
        var grants = (await fixture.RunAsync("db", "grants", "maria")).Replace("<password>", "'correct-horse'", StringComparison.Ordinal);
        await server.ExecuteScalarAsync(grants + "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 5), (2, NULL)");

        await VerifyCertificateChecksAsync(proxy.Port);

        (await fixture.RunAsync("db", "check", "maria")).ShouldNotContain("Warning");
        (await fixture.RunAsync("sql", "maria", "SELECT * FROM `stock`", "--csv")).ShouldBe("id,n\n1,5\n2,\n");
        await DumpTests.DownloadAsync(fixture, "maria", "maria.sql", "mysqldump", "--skip-triggers", "shop", "stock");
        (await File.ReadAllTextAsync(Path.Combine(fixture.Installation.Data.Root, "maria.sql"))).ShouldContain("(2,NULL)");
        (await fixture.RunAsync("sql", "maria", @"\d stock")).ShouldContain("(2 rows)");
        (await fixture.RunFailingAsync("sql", "maria", "SELECT * FROM seq_1_to_9000000000")).ShouldContain("the result is incomplete");
        (await fixture.RunFailingAsync("sql", "maria", "SELECT nope FROM stock")).ShouldContain("Unknown column 'nope'");
        (await fixture.RunFailingAsync("sql", "maria", "SELECT sum(seq % 7) FROM seq_1_to_9000000000", "--timeout", "1s")).ShouldContain("time");
        foreach (var limit in new[] { 1, 2 })
            await fixture.Client.WaitForEndAsync(await fixture.StartChangeAsync(
                "maria", $"- {{name: Add, sql: 'UPDATE stock SET n = ifnull(n, 0) + 1 WHERE id < 3', max_rows: {limit}, on_failure: fail}}"));
        (await server.ExecuteScalarAsync("SELECT group_concat(n) FROM stock")).ShouldBe("6,1");
        await DatabaseInstallationFixture.Poller.UntilAsync(async () =>
            await server.ExecuteScalarAsync("SELECT count(*) FROM information_schema.processlist WHERE user IN ('reader', 'writer')") == "0");
    }

    private async Task VerifyCertificateChecksAsync(int port)
    {
        (await fixture.RunFailingAsync("db", "check", "maria")).ShouldContain("certificate is not trusted");
        await File.WriteAllBytesAsync(Path.Combine(fixture.Installation.Data.Root, "maria.pem"), server.CaCertificatePem!);
        await fixture.RunAsync("db", "edit", "maria", "--ca-file", "maria.pem", "--url", $"mysql://localhost:{port}/shop");
        (await fixture.RunFailingAsync("db", "check", "maria")).ShouldContain("certificate is not for localhost");
        await fixture.RunAsync("db", "edit", "maria", "--url", $"mysql://127.0.0.1:{port}/shop");
    }
}
