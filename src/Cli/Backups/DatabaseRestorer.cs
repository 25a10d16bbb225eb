using Cavra.Actors.Cli.Processes;
using static Cavra.Actors.Cli.Backups.DatabaseClient;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Restores a dump into an empty database. A database that has data is renamed, and only after the dump has loaded.</summary>
internal sealed class DatabaseRestorer(DatabaseClient owner, DatabaseClient admin, bool exists, bool hasData)
{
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

    /// <summary>Returns the new name of the previous database, or null if it had no data, and the lines about what to review.</summary>
    /// <param name="commitFiles">Called once the dump has loaded. If it throws, a previous database stays in place.</param>
    internal async Task<(string? Previous, List<string> Review)> RestoreAsync(
        string dump, BackupManifest manifest, RestoreFacts facts, Action commitFiles)
    {
        await CreateRolesAsync(manifest.Roles);
        if (IsLoadedInPlace)
        {
            await owner.LoadAsync(dump);
            var review = await RestoreFinisher.FinishAsync(owner with { Runner = AdminPrograms.Uninterruptible }, facts);
            commitFiles();
            return (null, review);
        }

        var staged = $"{NamePrefix}_restore_{BackupLocations.FormatStamp(facts.At)}";
        var previous = $"{NamePrefix}_before_{BackupLocations.FormatStamp(facts.At)}";
        await admin.QueryAsync($"CREATE DATABASE {QuoteName(staged)} OWNER {QuoteName(owner.User)} TEMPLATE template0 ENCODING 'UTF8'");
        var cleanup = admin with { Runner = AdminPrograms.Uninterruptible };
        try
        {
            await owner.WithDatabase(staged).LoadAsync(dump);
            if (hasData) facts = facts with { Revocations = await LaterRevocations.TryReadAsync(owner, manifest.CreatedAt) };
            var review = await RestoreFinisher.FinishAsync(owner.WithDatabase(staged), facts, hasData ? await ReadLastRunIdAsync() : 0);
            commitFiles();
            // PostgreSQL refuses to rename a database that a server still uses.
            var setAside = exists ? $"ALTER DATABASE {QuoteName(owner.Name)} RENAME TO {QuoteName(previous)};" : "";
            await cleanup.QueryAsync($"BEGIN; {setAside} ALTER DATABASE {QuoteName(staged)} RENAME TO {QuoteName(owner.Name)}; COMMIT;");
            return (exists ? previous : null, review);
        }
        catch
        {
            await cleanup.QueryAsync($"DROP DATABASE IF EXISTS {QuoteName(staged)} WITH (FORCE)");
            throw;
        }
    }

    /// <summary>Loads the dump of a stopped installation. Nothing is lost, so nothing needs a review.</summary>
    internal async Task CopyAsync(string dump, string[] roles)
    {
        await CreateRolesAsync(roles);
        await owner.LoadAsync(dump);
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
