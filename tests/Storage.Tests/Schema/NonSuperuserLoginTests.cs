using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>
/// Tests an installation whose login is not a superuser, on a PostgreSQL version where creating a role does not grant the right to assume
/// it.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class NonSuperuserLoginTests
{
    [Fact]
    public async Task Open_LoginWithCreateRole_CanWriteAndRead()
    {
        await using var database = await NonSuperuserDatabase.CreateAsync();
        (await RoundTripAndGetWriterRoleAsync(database)).ShouldBe("cavra_writer");
        (await RoundTripAndGetWriterRoleAsync(database)).ShouldBe("cavra_writer", "a second start");
    }

    [Fact]
    public async Task Open_RolesOwnedByAnotherInstallation_CreatesSeparateRoles()
    {
        await using var first = await NonSuperuserDatabase.CreateAsync();
        await using var second = await NonSuperuserDatabase.CreateAsync();
        (await RoundTripAndGetWriterRoleAsync(first)).ShouldBe("cavra_writer");
        var writer = await RoundTripAndGetWriterRoleAsync(second);
        writer.ShouldNotBe("cavra_writer");
        (await RoundTripAndGetWriterRoleAsync(second)).ShouldBe(writer, "a second start");
        (await RoundTripAndGetWriterRoleAsync(first)).ShouldBe("cavra_writer");

        var otherLogin = new NpgsqlConnectionStringBuilder(first.ConnectionString)
        {
            Username = GetUsername(second),
            Password = GetUsername(second),
        }.ConnectionString;
        (await Should.ThrowAsync<PostgresException>(() => QueryScalarAsync(otherLogin, "SELECT count(*) FROM execution_events"))).SqlState.ShouldBe(
            PostgresErrorCodes.InsufficientPrivilege
        );
    }

    [Fact]
    public async Task Open_LoginWithoutCreateRole_ThrowsNamingRequiredGrant()
    {
        await using var database = await NonSuperuserDatabase.CreateAsync();
        await QueryScalarAsync(database.AdministratorConnectionString, $"ALTER ROLE {GetUsername(database)} NOCREATEROLE");
        var error = await Should.ThrowAsync<StorageStartException>(() => OpenStorageAsync(database));
        error.Code.ShouldBe("database_right_missing");
        error.Message.ShouldContain("GRANT cavra_writer, cavra_app TO " + GetUsername(database));
        error.Message.ShouldNotContain("Password");
    }

    [Fact]
    public async Task Open_TablesOfAnotherApplication_UsesSeparateSchema()
    {
        await using var database = await NonSuperuserDatabase.CreateAsync();
        await QueryScalarAsync(database.ConnectionString, "CREATE TABLE execution_sessions (id int); INSERT INTO execution_sessions VALUES (7)");
        (await RoundTripAndGetWriterRoleAsync(database)).ShouldBe("cavra_writer");
        (await RoundTripAndGetWriterRoleAsync(database)).ShouldBe("cavra_writer", "a second start");
        (await QueryScalarAsync(database.ConnectionString, "SELECT id FROM public.execution_sessions")).ShouldBe(7);
        (await QueryScalarAsync(database.ConnectionString, "SELECT count(*) > 0 FROM cavra.execution_sessions")).ShouldBe(true);
    }

    [Fact]
    public async Task Open_LoginCannotReadTables_ThrowsWithoutCreatingSchema()
    {
        await using var database = await NonSuperuserDatabase.CreateAsync();
        await using var otherDatabase = await NonSuperuserDatabase.CreateAsync();
        await RoundTripAndGetWriterRoleAsync(database);
        await QueryScalarAsync(database.AdministratorConnectionString, $"GRANT ALL ON DATABASE {GetUsername(database)} TO {GetUsername(otherDatabase)}");
        var other = new NpgsqlConnectionStringBuilder(database.ConnectionString)
        {
            Username = GetUsername(otherDatabase),
            Password = GetUsername(otherDatabase),
        }.ConnectionString;
        var error = await Should.ThrowAsync<StorageStartException>(() =>
            PostgresStorage.OpenAsync(other, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance)
        );
        error.Code.ShouldBe("database_right_missing");
        (await QueryScalarAsync(database.AdministratorConnectionString, "SELECT to_regnamespace('cavra') IS NULL")).ShouldBe(true);
        await QueryScalarAsync(database.AdministratorConnectionString, $"REVOKE ALL ON DATABASE {GetUsername(database)} FROM {GetUsername(otherDatabase)}");
    }

    // Opens the storage, commits a session, reads it back as its tenant, and returns the role that wrote it.
    private static async Task<string> RoundTripAndGetWriterRoleAsync(NonSuperuserDatabase database)
    {
        await using var storage = await OpenStorageAsync(database);
        var session = NextSessionId();
        (await storage.Journal.AppendCommitAsync(CreateFirstCommit(session))).Outcome.ShouldBe(Cavra.Actors.Journal.AppendOutcome.Committed);
        (await storage.Sessions.ListSessionsAsync(Tenant, new(), default)).Items.ShouldNotBeEmpty();
        return (string)(await QueryScalarAsync(storage.WriterConnectionString, "SELECT current_user::text"))!;
    }

    private static Task<PostgresStorage> OpenStorageAsync(NonSuperuserDatabase database)
        => PostgresStorage.OpenAsync(database.ConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);

    private static string GetUsername(NonSuperuserDatabase database) => new NpgsqlConnectionStringBuilder(database.ConnectionString).Username!;

    private static async Task<object?> QueryScalarAsync(string connectionString, string sql)
    {
        await using var connection = new NpgsqlConnection(connectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
