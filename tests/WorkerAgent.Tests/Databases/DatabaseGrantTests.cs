using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.WorkerAgent.Tests.Databases;

[Trait("Tier", "Slow")]
public sealed class DatabaseGrantTests
{
    [Theory]
    [InlineData(null)]
    [InlineData(18)]
    public async Task Script_RunByTableOwner_GrantsMonitoringOnlyWhereAllowed(int? version)
    {
        await using var server = await TargetPostgresServer.StartAsync(version);
        await server.ExecuteAsync("ALTER ROLE writer CREATEROLE; ALTER DATABASE postgres OWNER TO writer");
        var isAllowed = await server.ExecuteAsync("SELECT current_setting('server_version_num')::int < 160000") == bool.TrueString;

        await CheckScriptAsync(server, "writer", "first", isAllowed);
        await CheckScriptAsync(server, "owner", "second", canMonitor: true);
        await server.ExecuteAsync("GRANT pg_monitor TO writer WITH ADMIN OPTION");
        await CheckScriptAsync(server, "writer", "third", canMonitor: true);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(18)]
    public async Task Users_Granted_LetTheWriterSetPasswordsOfNewAndExistingLogins(int? version)
    {
        await using var server = await TargetPostgresServer.StartAsync(version);
        await server.ExecuteAsync("CREATE ROLE app LOGIN; CREATE ROLE boss LOGIN IN ROLE owner; CREATE TABLE orders (id int)");

        await server.RunPsqlAsync("owner", DatabaseGrantWriter.WriteOperations("postgresql://db/postgres", "app", "writer", [DatabaseOperation.Users]));
        await server.RunPsqlAsync("writer", "CREATE USER grafana PASSWORD 'a'; GRANT SELECT ON orders TO grafana; ALTER ROLE app PASSWORD 'b';");

        (await server.ExecuteAsync("SELECT count(rolpassword) FROM pg_authid WHERE rolname IN ('app', 'grafana')")).ShouldBe("2");
        (await server.ExecuteAsync("SELECT has_table_privilege('grafana', 'orders', 'SELECT')")).ShouldBe(bool.TrueString);
        (await server.ExecuteAsync("SELECT pg_has_role('writer', 'boss', 'MEMBER')")).ShouldBe(bool.FalseString);
    }

    private static async Task CheckScriptAsync(TargetPostgresServer server, string user, string reader, bool canMonitor)
    {
        var database = new InventoryDatabase
        {
            Name = "shop",
            Environment = TargetEnvironment.Dev,
            Url = "postgresql://127.0.0.1/postgres",
            ReadUser = reader,
            WriteUser = reader + "_writer",
        };
        var script = DatabaseGrantWriter.WriteScript(database).Replace(@"\password", "--", StringComparison.Ordinal);

        var output = await server.RunPsqlAsync(user, script);

        (await server.ExecuteAsync($"SELECT pg_has_role('{reader}', 'pg_monitor', 'USAGE')")).ShouldBe(canMonitor.ToString());
        output.Contains("pg_monitor", StringComparison.Ordinal).ShouldBe(!canMonitor, output);
    }
}
