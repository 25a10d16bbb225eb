using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Testing.Documents;

/// <summary>
/// What released versions left behind, kept in the repository and never rewritten: <c>tests/Stored/FORMAT/</c> with <c>rows-MIGRATION.sql</c> (the
/// database's rows after that migration), <c>journal</c> (a worker's) and <c>data</c> (keys and a credential of a data directory, with a text that
/// was signed). <c>tests/Stored/README.md</c> explains how to record a release.
/// </summary>
public static class StoredFormats
{
    /// <summary>Folders of all formats; others beside them hold what tests recorded of the code.</summary>
    public static IReadOnlyList<string> All =>
    [
        .. Directory.GetDirectories(Path.Combine(WorkingCopy.Root, "tests", "Stored")).Where(f => Directory.GetFiles(f, "rows-*.sql").Length > 0)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Folders of the formats that kept keys and credentials as files in the data directory.</summary>
    public static IReadOnlyList<string> WithKeyFiles => [Get(1), Get(2)];

    /// <summary>When the data of format 1 was written; its approvals are open for half an hour from then.</summary>
    public static DateTimeOffset FirstWrittenAt { get; } = new(2026, 12, 20, 19, 16, 30, TimeSpan.Zero);

    /// <summary>The folder of one format.</summary>
    public static string Get(int format) => Path.Combine(WorkingCopy.Root, "tests", "Stored", format.ToString(CultureInfo.InvariantCulture));

    /// <summary>Copies a release's data directory, as private as that release made it.</summary>
    public static void CopyData(string folder, string target)
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var source = Path.Combine(folder, "data");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!, owner | UnixFileMode.UserExecute);
            File.Copy(file, copy);
            File.SetUnixFileMode(copy, owner);
        }
    }

    // The rows come with their numbers; the next ones follow them.
    private const string Numbers = """
        DO $$ DECLARE c record; BEGIN
            FOR c IN SELECT table_name AS t, column_name AS n FROM information_schema.columns WHERE table_schema = 'public' AND is_identity = 'YES' LOOP
                EXECUTE format('SELECT setval(pg_get_serial_sequence(%L, %L), coalesce(max(%I), 0) + 1, false) FROM %I', c.t, c.n, c.n, c.t);
            END LOOP;
            PERFORM setval('session_ids', greatest(max(session_id), 1)) FROM execution_sessions;
        END $$;
        """;

    /// <summary>A database as that release left it: its own migrations and no later one.</summary>
    public static async Task<TestDatabase> RestoreAsync(string folder)
    {
        var rows = Directory.GetFiles(folder, "rows-*.sql").Single();
        var last = int.Parse(Path.GetFileNameWithoutExtension(rows).Split('-')[1], CultureInfo.InvariantCulture);
        var database = await TestDatabase.CreateAsync(migrated: false);
        await SchemaMigrator.ApplyMigrationsAsync(
            database.OwnerConnectionString, [.. SchemaMigrator.EmbeddedMigrations.Where(m => m.Version <= last)], NullLogger.Instance,
            CancellationToken.None);
        // Rows come table by table, whatever refers to what.
        await database.ExecuteAsync("SET session_replication_role = replica;" + await File.ReadAllTextAsync(rows));
        await database.ExecuteAsync(Numbers);
        return database;
    }
}
