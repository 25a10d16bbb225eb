using Cavra.Actors.Cli.Processes;
using static Cavra.Actors.Cli.Backups.DatabaseClient;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Restores a dump into an empty database. A database that has data is renamed, and only after the dump has loaded.</summary>
internal sealed class DatabaseRestorer(DatabaseClient owner, DatabaseClient admin, bool exists, bool hasData)
{
    private const long MinSkippedRunIds = 1000;

    internal bool HasData => hasData;

    /// <summary>Whether the dump is loaded directly into the database, because that exists and is empty.</summary>
    internal bool IsLoadedInPlace => exists && !hasData;

    internal string Description => $"the database {owner.Name} on {owner.Variables["PGHOST"]}";

    // PostgreSQL truncates names to 63 bytes.
    private string NamePrefix => owner.Name[..Math.Min(owner.Name.Length, 30)];

    /// <summary>Inspects the database without changing it.</summary>
    /// <param name="canUseSuperuser">Whether the local <c>postgres</c> account may create a missing login or database.</param>
    internal static async Task<DatabaseRestorer> InspectAsync(DatabaseClient owner, bool canUseSuperuser)
    {
        var admin = owner.WithDatabase("postgres");
        if (canUseSuperuser && owner.IsLocal && Directory.Exists("/var/lib/postgresql"))
            admin = new(owner.Runner, admin.Variables.RemoveRange(["PGHOST", "PGUSER", "PGPASSWORD", "PGPASSFILE"]), "postgres");
        var exists = await admin.QueryAsync($"SELECT 1 FROM pg_database WHERE datname = {QuoteText(owner.Name)}") == "1";
        var hasData = exists && await owner.QueryAsync("""
            SELECT EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE nspname !~ '^(pg_|information_schema$)')
            """) == "t";
        return new(owner, admin, exists, hasData);
    }

    /// <summary>Drops the unfinished databases of restores that were killed, and returns their names.</summary>
    internal async Task<string[]> DropLeftoversAsync()
    {
        var names = (await admin.QueryAsync($$"""
            SELECT datname FROM pg_database
            WHERE datname = {{QuoteText(NamePrefix)}} || substring(datname FROM '_restore_[0-9]{14}$')
                AND datname <> {{QuoteText(owner.Name)}} AND pg_get_userbyid(datdba) = {{QuoteText(owner.User)}}
            """)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        foreach (var name in names) await admin.QueryAsync($"DROP DATABASE IF EXISTS {QuoteName(name)} WITH (FORCE)");
        return names;
    }

    /// <summary>Returns the new name of the previous database, or null if it had no data.</summary>
    /// <param name="commitFiles">Called once the dump has loaded. If it throws, a previous database stays in place.</param>
    internal async Task<string?> RestoreAsync(string dump, BackupManifest manifest, DateTimeOffset now, Action commitFiles)
    {
        await CreateRolesAsync(manifest.Roles);
        if (IsLoadedInPlace)
        {
            await owner.LoadAsync(dump);
            await SuspendGrantsAsync(owner with { Runner = AdminPrograms.Uninterruptible });
            await SkipUsedRunIdsAsync(owner with { Runner = AdminPrograms.Uninterruptible }, now - manifest.CreatedAt);
            commitFiles();
            return null;
        }

        var staged = $"{NamePrefix}_restore_{BackupLocations.FormatStamp(now)}";
        var previous = $"{NamePrefix}_before_{BackupLocations.FormatStamp(now)}";
        await admin.QueryAsync($"CREATE DATABASE {QuoteName(staged)} OWNER {QuoteName(owner.User)} TEMPLATE template0 ENCODING 'UTF8'");
        var cleanup = admin with { Runner = AdminPrograms.Uninterruptible };
        try
        {
            await owner.WithDatabase(staged).LoadAsync(dump);
            await SuspendGrantsAsync(owner.WithDatabase(staged));
            await SkipUsedRunIdsAsync(owner.WithDatabase(staged), now - manifest.CreatedAt);
            commitFiles();
            // PostgreSQL refuses to rename a database that a server still uses.
            var setAside = exists ? $"ALTER DATABASE {QuoteName(owner.Name)} RENAME TO {QuoteName(previous)};" : "";
            await cleanup.QueryAsync($"BEGIN; {setAside} ALTER DATABASE {QuoteName(staged)} RENAME TO {QuoteName(owner.Name)}; COMMIT;");
            return exists ? previous : null;
        }
        catch
        {
            await cleanup.QueryAsync($"DROP DATABASE IF EXISTS {QuoteName(staged)} WITH (FORCE)");
            throw;
        }
    }

    /// <summary>
    /// Workers, archives and tickets remember the runs that started after the backup, so their IDs must not be used again. Their number may
    /// be lost with the database, so this allows for one run per second.
    /// </summary>
    private async Task SkipUsedRunIdsAsync(DatabaseClient restored, TimeSpan backupAge)
    {
        var skipped = MinSkippedRunIds + Math.Max(0, (long)backupAge.TotalSeconds);
        var lastUsed = hasData ? await ReadLastRunIdAsync() : 0;
        await restored.QueryAsync(FormattableString.Invariant($"""
            SELECT setval(format('%I.%I', schemaname, sequencename), greatest(coalesce(last_value, 0) + {skipped}, {lastUsed + MinSkippedRunIds}))
            FROM pg_sequences WHERE sequencename = 'session_ids'
            """));
    }

    /// <summary>A backup lacks later revocations, failures and uses. One from an earlier release has no grants.</summary>
    private static async Task SuspendGrantsAsync(DatabaseClient restored)
    {
        var statements = await restored.QueryAsync("""
            SELECT format('UPDATE %I.grants SET restored_at = now() WHERE restored_at IS NULL;', table_schema)
            FROM information_schema.columns WHERE table_name = 'grants' AND column_name = 'restored_at'
            """);
        if (statements.Length > 0) await restored.QueryAsync(statements);
    }

    private async Task<long> ReadLastRunIdAsync() => long.Parse(
        await owner.QueryAsync("SELECT coalesce(max(last_value), 0) FROM pg_sequences WHERE sequencename = 'session_ids'"),
        CultureInfo.InvariantCulture);

    // Roles belong to the PostgreSQL server, so a dump does not contain them.
    private async Task CreateRolesAsync(IEnumerable<string> roles)
    {
        if (!await HasRoleAsync(owner.User))
        {
            var password = owner.Variables.TryGetValue("PGPASSWORD", out var value) ? QuoteText(value) : "NULL";
            await admin.QueryAsync("SET log_statement = none; SET log_min_error_statement = panic; SET log_min_duration_statement = -1; "
                + $"CREATE ROLE {QuoteName(owner.User)} LOGIN CREATEROLE PASSWORD {password};");
        }

        var hasSetOption = await admin.QueryAsync("SELECT current_setting('server_version_num')::int >= 160000") == "t";
        foreach (var role in roles)
        {
            if (await HasRoleAsync(role)) continue;
            await admin.QueryAsync($"BEGIN; CREATE ROLE {QuoteName(role)} LOGIN; GRANT {QuoteName(role)} TO {QuoteName(owner.User)}"
                + (hasSetOption ? " WITH INHERIT FALSE, SET TRUE" : "") + "; COMMIT;");
        }
    }

    private async Task<bool> HasRoleAsync(string role) => await admin.QueryAsync($"SELECT 1 FROM pg_roles WHERE rolname = {QuoteText(role)}") == "1";
}
