using System.Reflection;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>An embedded SQL migration. <paramref name="Version"/> is the numeric prefix of its file name.</summary>
internal sealed record Migration(int Version, string Name, string Sql, string Checksum);

/// <summary>
/// Migrates a database to the current schema. Applies plain SQL files in order, each in its own transaction, and one process at a time.
/// </summary>
public static class SchemaMigrator
{
    // An arbitrary key that must differ from the other advisory lock keys in the database.
    private const long AdvisoryLockKey = 0x43_41_56_52_41_01;
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(60);

    internal static IReadOnlyList<Migration> EmbeddedMigrations { get; } = LoadEmbeddedMigrations(typeof(SchemaMigrator).Assembly);

    /// <summary>A short hash of all migrations and indexes, which changes whenever the schema does.</summary>
    public static string Fingerprint { get; } =
        ComputeSha256Hex(
            string.Join('\n', [.. EmbeddedMigrations.Select(m => m.Checksum), .. LargeIndexManager.All.Select(i => i.ToString())]))[..16];

    /// <summary>Checks the server and applies pending migrations. Idempotent, and safe to call from several processes concurrently.</summary>
    /// <exception cref="StorageStartException">
    /// The server is unreachable or too old, the database is missing or newer than this version of Cavra, or a migration failed.
    /// </exception>
    public static Task ApplyMigrationsAsync(string ownerConnectionString, ILogger logger, CancellationToken cancellationToken)
        => ApplyMigrationsAsync(ownerConnectionString, EmbeddedMigrations, logger, cancellationToken);

    /// <summary>Applies the given migrations, and returns the schema and roles that the database uses.</summary>
    /// <param name="usedDirectory">If set, this directory shows that the server has had a database, so an empty one is refused.</param>
    internal static async Task<DatabaseLayout> ApplyMigrationsAsync(
        string ownerConnectionString, IReadOnlyList<Migration> migrations, ILogger logger, CancellationToken cancellationToken,
        string? usedDirectory = null)
    {
        await using var connection = await DatabaseStartupChecker.OpenUnpooledAsync(ownerConnectionString, cancellationToken);
        var location = DatabaseLocationFormatter.FormatLocation(connection);
        try
        {
            DatabaseStartupChecker.EnsureSupportedVersion(connection.PostgreSqlVersion);
            await AcquireMigrationLockAsync(connection, cancellationToken);
            var schema = await DatabaseSchemaResolver.ResolveAndUseSchemaAsync(connection, migrations, cancellationToken);
            if (usedDirectory is not null) await DatabaseConsistencyChecker.EnsureNotEmptyAsync(connection, usedDirectory, cancellationToken);
            var layout = await DatabaseRoleProvisioner.EnsureRolesAsync(connection, schema, cancellationToken);
            await DatabaseSchemaResolver.GrantSchemaUsageAsync(connection, layout, cancellationToken);
            await ExecuteSqlAsync(connection, """
                CREATE TABLE IF NOT EXISTS schema_migrations (
                    version integer PRIMARY KEY,
                    name text NOT NULL,
                    checksum text NOT NULL,
                    applied_at timestamptz NOT NULL DEFAULT now()
                )
                """, cancellationToken);
            var applied = await ReadAppliedMigrationsAsync(connection, cancellationToken);
            ValidateAppliedMigrations(applied, migrations);
            foreach (var migration in migrations.Where(m => !applied.ContainsKey(m.Version)))
            {
                await ApplyMigrationAsync(connection, migration, layout, cancellationToken);
                logger.LogMigrationApplied(migration.Name);
            }
            await DatabaseConsistencyChecker.EnsureEventsMatchRunsAsync(connection, migrations, cancellationToken);
            return layout with
            {
                HasMissingIndexes = await LargeIndexManager.CreateOnSmallTablesAsync(
                connection, migrations.Max(m => m.Version), cancellationToken)
            };
        }
        catch (PostgresException e)
        {
            throw DatabaseStartupChecker.ToStartException(e, connection);
        }
        catch (StorageStartException e) when (!e.Message.Contains(location, StringComparison.Ordinal))
        {
            // Name the database in the error, because the operator may have several.
            throw new StorageStartException(e.Code, $"{e.Message} Database: {location}.", e);
        }
        finally
        {
            if (connection.FullState == System.Data.ConnectionState.Open)
                await ExecuteSqlAsync(connection, $"SELECT pg_advisory_unlock({AdvisoryLockKey})", CancellationToken.None);
        }
    }

    private static async Task AcquireMigrationLockAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await ExecuteSqlAsync(connection, $"SET lock_timeout = {(int)LockTimeout.TotalMilliseconds}", cancellationToken);
        try
        {
            await ExecuteSqlAsync(connection, $"SELECT pg_advisory_lock({AdvisoryLockKey})", cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw new StorageStartException(
                "migration_busy",
                $"Another process has been migrating this database for more than {LockTimeout.TotalSeconds:0} s. Wait for it to finish or stop it, "
                    + "and then try again.",
                e
            );
        }
    }

    private static async Task<Dictionary<int, (string Name, string Checksum)>> ReadAppliedMigrationsAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    )
    {
        await using var command = new NpgsqlCommand("SELECT version, name, checksum FROM schema_migrations ORDER BY version", connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var applied = new Dictionary<int, (string, string)>();
        while (await reader.ReadAsync(cancellationToken))
            applied.Add(reader.GetInt32(0), (reader.GetString(1), reader.GetString(2)));
        return applied;
    }

    private static void ValidateAppliedMigrations(Dictionary<int, (string Name, string Checksum)> applied, IReadOnlyList<Migration> migrations)
    {
        var known = migrations.ToDictionary(m => m.Version);
        foreach (var (version, (name, checksum)) in applied)
        {
            if (!known.TryGetValue(version, out var migration))
                throw new StorageStartException(
                    "database_newer",
                    $"The database has migration {name}, which was applied by a newer version of Cavra. Start that version, or restore an older "
                        + "backup."
                );
            if (migration.Checksum != checksum)
                throw new StorageStartException(
                    "migration_changed",
                    $"The applied migration {name} differs from the one in this version of Cavra. Use the version that created the database, or "
                        + "restore a backup."
                );
        }
    }

    private static async Task ApplyMigrationAsync(
        NpgsqlConnection connection,
        Migration migration,
        DatabaseLayout layout,
        CancellationToken cancellationToken
    )
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        try
        {
            await ExecuteSqlAsync(connection, layout.SubstituteRoleNames(migration.Sql), cancellationToken);
        }
        catch (PostgresException e) when (DatabaseConsistencyChecker.IsDuplicateObject(e))
        {
            throw DatabaseConsistencyChecker.CreateError($"migration {migration.Name} is not recorded, but {e.MessageText}", e);
        }
        catch (PostgresException e) when (e.SqlState != PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new StorageStartException(
                "migration_failed",
                $"Migration {migration.Name} failed: {e.MessageText} ({e.SqlState}). It was rolled back.",
                e
            );
        }
        await using var record = new NpgsqlCommand("INSERT INTO schema_migrations (version, name, checksum) VALUES ($1, $2, $3)", connection);
        record.Parameters.Add(new() { Value = migration.Version });
        record.Parameters.Add(new() { Value = migration.Name });
        record.Parameters.Add(new() { Value = migration.Checksum });
        await record.ExecuteNonQueryAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    private static async Task ExecuteSqlAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
#pragma warning disable CA2100 // Embedded files and constants only.
        await using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        command.CommandTimeout = 0;
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static IReadOnlyList<Migration> LoadEmbeddedMigrations(Assembly assembly)
        => [.. assembly.GetManifestResourceNames()
            .Where(n => n.EndsWith(".sql", StringComparison.Ordinal))
            .Select(n => LoadMigration(assembly, n))
            .OrderBy(m => m.Version)];

    private static Migration LoadMigration(Assembly assembly, string resource)
    {
        using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!, Encoding.UTF8);
        var sql = reader.ReadToEnd().ReplaceLineEndings("\n");
        var name = resource.Split('.')[^2];
        return new(int.Parse(name.Split('_')[0], CultureInfo.InvariantCulture), name, sql, ComputeSha256Hex(sql));
    }

    private static string ComputeSha256Hex(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
