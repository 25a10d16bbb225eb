using static Cavra.Actors.Cli.Backups.DatabaseClient;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Restores a dump into an empty database. A database that has data is renamed, and only after the dump has loaded.</summary>
internal sealed class DatabaseRestorer(DatabaseClient owner, DatabaseClient admin, bool exists, bool hasData)
{
    internal bool HasData => hasData;

    internal string Description => $"the database {owner.Name} on {owner.Variables["PGHOST"]}";

    /// <summary>Inspects the database without changing it.</summary>
    /// <param name="canUseSuperuser">Whether the local <c>postgres</c> account may create a missing login or database.</param>
    internal static async Task<DatabaseRestorer> InspectAsync(DatabaseClient owner, bool canUseSuperuser)
    {
        var admin = owner.WithDatabase("postgres");
        if (canUseSuperuser && owner.IsLocal && Directory.Exists("/var/lib/postgresql"))
            admin = new(owner.Tools, admin.Variables.RemoveRange(["PGHOST", "PGUSER", "PGPASSWORD", "PGPASSFILE"]), "postgres");
        var exists = await admin.QueryAsync($"SELECT 1 FROM pg_database WHERE datname = {QuoteText(owner.Name)}") == "1";
        var hasData = exists && await owner.QueryAsync("""
            SELECT EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE nspname !~ '^(pg_|information_schema$)')
            """) == "t";
        return new(owner, admin, exists, hasData);
    }

    /// <summary>Returns the new name of the previous database, or null if it had no data.</summary>
    internal async Task<string?> RestoreAsync(string dump, IEnumerable<string> roles, string stamp)
    {
        await CreateRolesAsync(roles);
        if (exists && !hasData)
        {
            await owner.LoadAsync(dump);
            return null;
        }

        // PostgreSQL truncates names to 63 bytes.
        var prefix = owner.Name[..Math.Min(owner.Name.Length, 30)];
        var staged = $"{prefix}_restore_{stamp}";
        var previous = $"{prefix}_before_{stamp}";
        await admin.QueryAsync($"CREATE DATABASE {QuoteName(staged)} OWNER {QuoteName(owner.User)} TEMPLATE template0 ENCODING 'UTF8'");
        var cleanup = admin with { Tools = BackupTools.Uninterruptible };
        try
        {
            await owner.WithDatabase(staged).LoadAsync(dump);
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
