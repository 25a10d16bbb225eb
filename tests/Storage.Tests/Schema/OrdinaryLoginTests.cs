using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>
/// Tests an installation whose login is not a superuser, on a PostgreSQL version where creating a role does not grant the right to assume
/// it.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class OrdinaryLoginTests
{
    [Fact]
    public async Task LoginThatMayCreateRoles_Open_WritesAndReads()
    {
        await using var database = await OwnedDatabase.CreateAsync();
        (await WorksAsync(database)).ShouldBe("cavra_writer");
        (await WorksAsync(database)).ShouldBe("cavra_writer", "a second start");
    }

    [Fact]
    public async Task RolesOfAnotherInstallation_Open_TakesRolesOfItsOwn()
    {
        await using var first = await OwnedDatabase.CreateAsync();
        await using var second = await OwnedDatabase.CreateAsync();
        (await WorksAsync(first)).ShouldBe("cavra_writer");
        var writer = await WorksAsync(second);
        writer.ShouldNotBe("cavra_writer");
        (await WorksAsync(second)).ShouldBe(writer, "a second start");
        (await WorksAsync(first)).ShouldBe("cavra_writer");

        var stranger = new NpgsqlConnectionStringBuilder(first.ConnectionString)
        {
            Username = UserOf(second),
            Password = UserOf(second),
        }.ConnectionString;
        (await Should.ThrowAsync<PostgresException>(() => ScalarAsync(stranger, "SELECT count(*) FROM execution_events"))).SqlState.ShouldBe(
            PostgresErrorCodes.InsufficientPrivilege
        );
    }

    [Fact]
    public async Task LoginThatMayNotCreateRoles_Open_SaysWhichGrantIsNeeded()
    {
        await using var database = await OwnedDatabase.CreateAsync();
        await ScalarAsync(database.AdministratorConnectionString, $"ALTER ROLE {UserOf(database)} NOCREATEROLE");
        var error = await Should.ThrowAsync<StorageStartException>(() => OpenAsync(database));
        error.Code.ShouldBe("database_right_missing");
        error.Message.ShouldContain("GRANT cavra_writer, cavra_app TO " + UserOf(database));
        error.Message.ShouldNotContain("Password");
    }

    [Fact]
    public async Task TablesOfAnotherProgram_Open_TakesASchemaOfItsOwn()
    {
        await using var database = await OwnedDatabase.CreateAsync();
        await ScalarAsync(database.ConnectionString, "CREATE TABLE execution_sessions (id int); INSERT INTO execution_sessions VALUES (7)");
        (await WorksAsync(database)).ShouldBe("cavra_writer");
        (await WorksAsync(database)).ShouldBe("cavra_writer", "a second start");
        (await ScalarAsync(database.ConnectionString, "SELECT id FROM public.execution_sessions")).ShouldBe(7);
        (await ScalarAsync(database.ConnectionString, "SELECT count(*) > 0 FROM cavra.execution_sessions")).ShouldBe(true);
    }

    [Fact]
    public async Task LoginThatMayNotReadTheTables_Open_RefusedAndNotGivenEmptyOnes()
    {
        await using var database = await OwnedDatabase.CreateAsync();
        await using var stranger = await OwnedDatabase.CreateAsync();
        await WorksAsync(database);
        await ScalarAsync(database.AdministratorConnectionString, $"GRANT ALL ON DATABASE {UserOf(database)} TO {UserOf(stranger)}");
        var other = new NpgsqlConnectionStringBuilder(database.ConnectionString)
        {
            Username = UserOf(stranger),
            Password = UserOf(stranger),
        }.ConnectionString;
        var error = await Should.ThrowAsync<StorageStartException>(() =>
            PostgresStorage.OpenAsync(other, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance)
        );
        error.Code.ShouldBe("database_right_missing");
        (await ScalarAsync(database.AdministratorConnectionString, "SELECT to_regnamespace('cavra') IS NULL")).ShouldBe(true);
        await ScalarAsync(database.AdministratorConnectionString, $"REVOKE ALL ON DATABASE {UserOf(database)} FROM {UserOf(stranger)}");
    }

    // Opens the storage, commits a session, reads it back as its tenant, and returns the role that wrote it.
    private static async Task<string> WorksAsync(OwnedDatabase database)
    {
        await using var storage = await OpenAsync(database);
        var session = NewSession();
        (await storage.Journal.AppendCommitAsync(Create(session))).Outcome.ShouldBe(Cavra.Actors.Journal.AppendOutcome.Committed);
        (await storage.Sessions.ListSessionsAsync(Tenant, new(), default)).Items.ShouldNotBeEmpty();
        return (string)(await ScalarAsync(storage.WriterConnectionString, "SELECT current_user::text"))!;
    }

    private static Task<PostgresStorage> OpenAsync(OwnedDatabase database)
        => PostgresStorage.OpenAsync(database.ConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);

    private static string UserOf(OwnedDatabase database) => new NpgsqlConnectionStringBuilder(database.ConnectionString).Username!;

    private static async Task<object?> ScalarAsync(string connectionString, string sql)
    {
        await using var connection = new NpgsqlConnection(connectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
