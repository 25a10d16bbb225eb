using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Tests where Oracle MySQL differs from MariaDB.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class MySqlTargetTests(DatabaseInstallationFixture fixture)
{
    private const string Setup = """
        CREATE DATABASE shop;
        CREATE TABLE shop.points (v VECTOR(2));
        INSERT INTO shop.points VALUES (STRING_TO_VECTOR('[1.5,2]'));
        CREATE USER reader IDENTIFIED BY 'correct-horse';
        GRANT SELECT ON shop.* TO reader;

        """;

    [Fact]
    public async Task Query_OnMySql_HasAServerSideTimeoutAndPrintsVectors()
    {
        var program = Environment.GetEnvironmentVariable("CAVRA_TEST_MYSQLD");
        Assert.SkipWhen(program is null, "CAVRA_TEST_MYSQLD does not name the server program of MySQL 9 or later");
        var folder = Directory.CreateDirectory(Path.Combine(fixture.Installation.Data.Root, "mysql")).FullName;
        await File.WriteAllTextAsync($"{folder}/setup.sql", Setup);
        string[] options = ["--no-defaults", $"--user={Environment.UserName}", $"--datadir={folder}/data", $"--log-error={folder}/server.log"];
        using var initializer = Process.Start(program, [.. options, "--initialize-insecure", $"--init-file={folder}/setup.sql"]);
        await initializer.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        using var server = Process.Start(program, [.. options, "--skip-networking", "--mysqlx=OFF", $"--socket={folder}/socket"]);
        try
        {
            await DatabaseInstallationFixture.Poller.ReadUntilAsync(
                () => File.ReadAllTextAsync($"{folder}/server.log"), log => log.Contains("ready for connections", StringComparison.Ordinal));
            using var proxy = new UnixSocketTcpProxy($"{folder}/socket");
            await fixture.AddDatabaseAsync("mysql", $"mysql://127.0.0.1:{proxy.Port}/shop", "dev", "--auto-approve-reads");

            var setting = await fixture.RunAsync("sql", "mysql", "SHOW VARIABLES LIKE 'max_execution_time'", "--csv");
            var vectors = await fixture.RunAsync("sql", "mysql", "SELECT v FROM points", "--csv");

            setting.ShouldEndWith("max_execution_time,30000\n");
            vectors.ShouldEndWith("\"[1.5,2]\"\n");
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }
}
