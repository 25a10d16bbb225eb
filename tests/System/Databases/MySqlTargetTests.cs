using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests where Oracle MySQL differs from MariaDB.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class MySqlTargetTests(DatabaseInstallationFixture fixture)
{
    private const string Setup = """
        CREATE TABLE shop.points (v VECTOR(2));
        INSERT INTO shop.points VALUES (STRING_TO_VECTOR('[1.5,2]'));
        CREATE USER reader IDENTIFIED BY 'correct-horse';
        GRANT SELECT ON shop.* TO reader;

        """;

    [Fact]
    public async Task Query_OnMySql_HasAServerSideTimeoutAndPrintsVectors()
    {
        Assert.SkipWhen(MariaDbServer.MySqlSkipReason is not null, MariaDbServer.MySqlSkipReason ?? "");
        await using var server = new MariaDbServer { IsMySql = true };
        await server.InitializeAsync();
        await server.ExecuteScalarAsync(Setup);
        using var proxy = new UnixSocketTcpProxy(server.SocketPath);
        await fixture.AddDatabaseAsync("mysql", $"mysql://127.0.0.1:{proxy.Port}/shop", "dev", "--auto-approve-reads");

        var setting = await fixture.RunAsync("sql", "mysql", "SHOW VARIABLES LIKE 'max_execution_time'", "--csv");
        var ownLimit = await fixture.RunAsync("sql", "mysql", "SELECT @@max_execution_time AS own FROM points", "--csv");
        var vectors = await fixture.RunAsync("sql", "mysql", "SELECT v FROM points", "--csv");

        setting.ShouldEndWith("max_execution_time,0\n");
        ownLimit.ShouldContain("own\n30000\n");
        vectors.ShouldEndWith("\"[1.5,2]\"\n");
    }
}
