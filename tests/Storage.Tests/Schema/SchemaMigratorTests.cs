using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Schema;

public sealed class SchemaMigratorTests
{
    [Fact]
    public async Task ApplyMigrations_EmptyDatabase_CreatesTables()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await ApplyMigrationsAsync(database);
        await using var connection = await OpenConnectionAsync(database);
        await using var command = new NpgsqlCommand("SELECT count(*) FROM pg_tables WHERE schemaname = 'public'", connection);
        ((long)(await command.ExecuteScalarAsync())!).ShouldBeGreaterThan(15);
    }

    [Fact]
    public async Task ApplyMigrations_AlreadyApplied_ChangesNothing()
    {
        await using var database = await TestDatabase.CreateAsync();
        await ApplyMigrationsAsync(database);
        (await CountAppliedMigrationsAsync(database)).ShouldBe(SchemaMigrator.EmbeddedMigrations.Count);
    }

    [Fact]
    public async Task ApplyMigrations_ConcurrentCallers_AppliesEachOnce()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => ApplyMigrationsAsync(database))));
        (await CountAppliedMigrationsAsync(database)).ShouldBe(SchemaMigrator.EmbeddedMigrations.Count);
    }

    [Fact]
    public async Task ApplyMigrations_NewerDatabase_ThrowsNamingMigration()
    {
        await using var database = await TestDatabase.CreateAsync();
        await ExecuteSqlAsync(database, "INSERT INTO schema_migrations (version, name, checksum) VALUES (9000, '9000_future', 'x')");
        var error = await Should.ThrowAsync<StorageStartException>(() => ApplyMigrationsAsync(database));
        error.Code.ShouldBe("database_newer");
        error.Message.ShouldContain("9000_future");
    }

    [Theory]
    [InlineData("DELETE FROM schema_migrations WHERE version = 140", "expand_followers")]
    [InlineData("""
        INSERT INTO execution_events SELECT * FROM json_populate_record(NULL::execution_events, json_build_object('session_id', 7, 'event_id', 1,
            'tenant_id', 't', 'event_type', 'e', 'payload', '{}', 'actor', 'a', 'hash', 'h', 'created_at', now()))
        """, "run 7")]
    public async Task ApplyMigrations_RestoredOverNewerTables_Throws(string damage, string expected)
    {
        await using var database = await TestDatabase.CreateAsync();
        await ExecuteSqlAsync(database, damage);
        var error = await Should.ThrowAsync<StorageStartException>(() => ApplyMigrationsAsync(database));
        error.Code.ShouldBe("database_inconsistent");
        error.Message.ShouldContain(expected);
    }

    [Fact]
    public async Task ApplyMigrations_ChecksumChanged_Throws()
    {
        await using var database = await TestDatabase.CreateAsync();
        await ExecuteSqlAsync(database, "UPDATE schema_migrations SET checksum = 'other' WHERE version = 1");
        (await Should.ThrowAsync<StorageStartException>(() => ApplyMigrationsAsync(database))).Code.ShouldBe("migration_changed");
    }

    [Fact]
    public async Task ApplyMigrations_MigrationFails_RollsItBack()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        var migration = new Migration(1, "0001_bad", "CREATE TABLE kept (a int); SELECT 1/0;", "c");
        var error = await Should.ThrowAsync<StorageStartException>(
            () => SchemaMigrator.ApplyMigrationsAsync(database.OwnerConnectionString, [migration], NullLogger.Instance, CancellationToken.None));
        error.Code.ShouldBe("migration_failed");
        await using var connection = await OpenConnectionAsync(database);
        await using var command = new NpgsqlCommand("SELECT to_regclass('kept') IS NULL", connection);
        (await command.ExecuteScalarAsync()).ShouldBe(true);
    }

    [Fact]
    public async Task ApplyMigrations_MissingDatabase_SuggestsCreatedb()
    {
        await using var database = await TestDatabase.CreateAsync();
        var absent = new NpgsqlConnectionStringBuilder(database.OwnerConnectionString) { Database = "absent" }.ConnectionString;
        var error = await Should.ThrowAsync<StorageStartException>(
            () => SchemaMigrator.ApplyMigrationsAsync(absent, NullLogger.Instance, CancellationToken.None));
        error.Code.ShouldBe("database_missing");
        error.Message.ShouldContain("createdb");
    }

    [Theory]
    [InlineData("Host=/nonexistent;Database=x;Username=y", "database_unreachable")]
    [InlineData("Host=127.0.0.1;Port=1;Database=x;Username=y;Password=hunter2", "database_unreachable")]
    [InlineData("this is no connection string", "database_setting_invalid")]
    public async Task ApplyMigrations_BadConnectionString_ThrowsWithoutPassword(string connectionString, string code)
    {
        var error = await Should.ThrowAsync<StorageStartException>(
            () => SchemaMigrator.ApplyMigrationsAsync(connectionString, NullLogger.Instance, CancellationToken.None));
        error.Code.ShouldBe(code);
        error.ToString().ShouldNotContain("hunter2");
    }

    [Fact]
    public void EnsureSupportedVersion_OldServer_ThrowsNamingDebianPackage()
    {
        var error = Should.Throw<StorageStartException>(() => DatabaseStartupChecker.EnsureSupportedVersion(new Version(13, 4)));
        error.Code.ShouldBe("server_too_old");
        error.Message.ShouldContain("15 or newer");
        Should.NotThrow(() => DatabaseStartupChecker.EnsureSupportedVersion(new Version(15, 0)));
    }

    private static Task ApplyMigrationsAsync(TestDatabase database)
        => SchemaMigrator.ApplyMigrationsAsync(database.OwnerConnectionString + ";Pooling=false", NullLogger.Instance, CancellationToken.None);

    private static async Task<NpgsqlConnection> OpenConnectionAsync(TestDatabase database)
    {
        var connection = new NpgsqlConnection(database.OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    private static async Task ExecuteSqlAsync(TestDatabase database, string sql)
    {
        await using var connection = await OpenConnectionAsync(database);
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<long> CountAppliedMigrationsAsync(TestDatabase database)
    {
        await using var connection = await OpenConnectionAsync(database);
        await using var command = new NpgsqlCommand("SELECT count(*) FROM schema_migrations", connection);
        return (long)(await command.ExecuteScalarAsync())!;
    }
}
