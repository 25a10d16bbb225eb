using System.Data.Common;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.Cli.Tests.Setup;

public sealed class SetupDatabaseTests
{
    [Fact]
    public async Task Check_ExistingDatabase_NamesEachMissingPrivilege()
    {
        using var cli = new CliTestHarness();
        var setup = new SetupDatabase(cli.CreateContext(), new ServerConfigurationFiles(cli.Folder, _ => Task.CompletedTask));
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        var user = "user_" + database.Name;
        var login = new DbConnectionStringBuilder { ConnectionString = database.OwnerConnectionString, ["Username"] = user, ["Password"] = user };
        await database.ExecuteAsync($"CREATE ROLE {user} LOGIN PASSWORD '{user}'; GRANT CONNECT ON DATABASE {database.Name} TO {user}");
        try
        {
            var failure = await Should.ThrowAsync<CliFailureException>(() => setup.CheckAsync(login.ConnectionString, canInstall: false));

            var grants = $"ALTER ROLE {user} CREATEROLE; ALTER DATABASE {database.Name} OWNER TO {user};";
            failure.Code.ShouldBe("database_right_missing", failure.Message);
            failure.Message.ShouldEndWith(grants);
            await database.ExecuteAsync(grants);
            await setup.CheckAsync(login.ConnectionString, canInstall: false);
        }
        finally
        {
            await database.ExecuteAsync($"REASSIGN OWNED BY {user} TO CURRENT_USER; DROP OWNED BY {user}; DROP ROLE {user}");
        }
    }
}
