using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Testing.Documents;

/// <summary>
/// Reads the data stored by released versions. The data is committed and must never be rewritten. Each <c>tests/Stored/FORMAT/</c> folder
/// has <c>rows-MIGRATION.sql</c> (the database rows after that migration), <c>journal</c> (a worker journal) and <c>data</c> (the keys and
/// a credential of a data directory, plus a signed text). <c>tests/Stored/README.md</c> explains how to record a release.
/// </summary>
public static class StoredFormats
{
    /// <summary>The folders of all formats. Sibling folders that hold snapshots recorded by tests are excluded.</summary>
    public static IReadOnlyList<string> AllFolders =>
    [
        .. Directory.GetDirectories(Path.Combine(WorkingCopy.Root, "tests", "Stored")).Where(f => Directory.GetFiles(f, "rows-*.sql").Length > 0)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The folders of the formats that stored keys and credentials as files in the data directory.</summary>
    public static IReadOnlyList<string> FoldersWithKeyFiles => [GetFolder(1), GetFolder(2)];

    /// <summary>The time at which the data of format 1 was written. Its approval requests expire 30 minutes later.</summary>
    public static DateTimeOffset FirstFormatWrittenAt { get; } = new(2026, 12, 20, 19, 16, 30, TimeSpan.Zero);

    public static string GetFolder(int format) => Path.Combine(WorkingCopy.Root, "tests", "Stored", format.ToString(CultureInfo.InvariantCulture));

    /// <summary>Copies a release's data directory with the owner-only permissions that the release used.</summary>
    public static void CopyData(string folder, string target)
    {
        const UnixFileMode ownerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var source = Path.Combine(folder, "data");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!, ownerReadWrite | UnixFileMode.UserExecute);
            File.Copy(file, copy);
            File.SetUnixFileMode(copy, ownerReadWrite);
        }
    }

    // The restored rows have explicit IDs, so each sequence must continue after the highest one.
    private const string ResetSequencesSql = """
        DO $$ DECLARE c record; BEGIN
            FOR c IN SELECT table_name AS t, column_name AS n FROM information_schema.columns WHERE table_schema = 'public' AND is_identity = 'YES' LOOP
                EXECUTE format('SELECT setval(pg_get_serial_sequence(%L, %L), coalesce(max(%I), 0) + 1, false) FROM %I', c.t, c.n, c.n, c.t);
            END LOOP;
            PERFORM setval('session_ids', greatest(max(session_id), 1)) FROM execution_sessions;
        END $$;
        """;

    /// <summary>Restores the database of a release, with only the migrations that the release had.</summary>
    public static async Task<TestDatabase> RestoreDatabaseAsync(string folder)
    {
        var rowsFile = Directory.GetFiles(folder, "rows-*.sql").Single();
        var lastMigration = int.Parse(Path.GetFileNameWithoutExtension(rowsFile).Split('-')[1], CultureInfo.InvariantCulture);
        var database = await TestDatabase.CreateAsync(migrated: false);
        await SchemaMigrator.ApplyMigrationsAsync(
            database.OwnerConnectionString, [.. SchemaMigrator.EmbeddedMigrations.Where(m => m.Version <= lastMigration)], NullLogger.Instance,
            CancellationToken.None);
        // Disable foreign key checks: the tables are not restored in dependency order.
        await database.ExecuteAsync("SET session_replication_role = replica;" + await File.ReadAllTextAsync(rowsFile));
        await database.ExecuteAsync(ResetSequencesSql);
        return database;
    }
}
