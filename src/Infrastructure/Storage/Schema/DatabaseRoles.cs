using System.Security.Cryptography;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Creates the writer and reader roles and lets the login assume them. Runs at every startup instead of in a migration: roles are
/// server-wide, so a database that was restored elsewhere or has a new login lacks them even though it is fully migrated.
/// </summary>
internal static class DatabaseRoles
{
    // Since this PostgreSQL version, creating a role grants membership in it but not the right to `SET ROLE`.
    private const int SetOptionSince = 16;

    internal static async Task<DatabaseLayout> EnsureAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
    {
        var usual = DatabaseLayout.Usual with { Schema = schema };
        if (await RecordedAsync(connection, cancellationToken) is var (writer, reader))
        {
            var recorded = new DatabaseLayout(schema, writer, reader);
            return await TryTakeAsync(connection, recorded, cancellationToken) is not { } refused
                ? recorded
                : throw Refused(connection, recorded, refused);
        }

        if (await TryTakeAsync(connection, usual, cancellationToken) is not { } error) return usual;
        if (await MayActAsync(connection, usual.Writer, cancellationToken) is null) throw Refused(connection, usual, error);
        // The default roles belong to another instance on this server and can read its data, so create separate roles for this instance.
        var suffix = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(connection.UserName ?? "")))[..8];
        var own = new DatabaseLayout(schema, $"{usual.Writer}_{suffix}", $"{usual.Reader}_{suffix}");
        return await TryTakeAsync(connection, own, cancellationToken) is not { } refusedToo ? own : throw Refused(connection, own, refusedToo);
    }

    // In a migrated database, the row-level security policies record which roles are in use.
    private static async Task<(string Writer, string Reader)?> RecordedAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("""
            SELECT w.polroles[1]::regrole::text, r.polroles[1]::regrole::text FROM pg_policy w JOIN pg_policy r USING (polrelid)
            WHERE polrelid = to_regclass('execution_events') AND w.polname = 'all_tenants' AND r.polname = 'one_tenant'
            """, connection);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        return await row.ReadAsync(cancellationToken) ? (row.GetString(0), row.GetString(1)) : null;
    }

    private static async Task<PostgresException?> TryTakeAsync(
        NpgsqlConnection connection,
        DatabaseLayout layout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            foreach (var role in new[] { layout.Writer, layout.Reader }) await TakeAsync(connection, role, cancellationToken);
            return null;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return e;
        }
    }

    private static async Task TakeAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        if (await MayActAsync(connection, role, cancellationToken) is null) await CreateAsync(connection, role, cancellationToken);
        if (await MayActAsync(connection, role, cancellationToken) is true) return;
        var options = HasSetOption(connection) ? " WITH INHERIT FALSE, SET TRUE" : "";
        await ExecuteAsync(connection, $"GRANT {DatabaseLayout.Quote(role)} TO CURRENT_USER{options}", cancellationToken);
    }

    private static bool HasSetOption(NpgsqlConnection connection) => connection.PostgreSqlVersion.Major >= SetOptionSince;

    // Returns null if the role does not exist.
    private static async Task<bool?> MayActAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        var sql = HasSetOption(connection)
            ? "SELECT pg_has_role(current_user, oid, 'SET') FROM pg_roles WHERE rolname = $1"
            : "SELECT pg_has_role(current_user, oid, 'MEMBER') FROM pg_roles WHERE rolname = $1";
        await using var command = new NpgsqlCommand(sql, connection) { Parameters = { new() { Value = role } } };
        return await command.ExecuteScalarAsync(cancellationToken) as bool?;
    }

    private static async Task CreateAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        try
        {
            await ExecuteAsync(connection, $"CREATE ROLE {DatabaseLayout.Quote(role)} LOGIN", cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.UniqueViolation)
        {
            // Another instance on this PostgreSQL server created the role concurrently.
        }
    }

    private static StorageStartException Refused(NpgsqlConnection connection, DatabaseLayout layout, PostgresException error) =>
        new(
            "database_right_missing",
            $"'{connection.UserName}' is not allowed to assume the roles {layout.Writer} and {layout.Reader} ({error.MessageText}). Grant it CREATEROLE, or ask an administrator to run: "
                + $"GRANT {layout.Writer}, {layout.Reader} TO {connection.UserName}; the roles must exist (CREATE ROLE {layout.Writer} LOGIN; CREATE ROLE {layout.Reader} LOGIN).",
            error
        );

#pragma warning disable CA2100 // Quoted names.
    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
#pragma warning restore CA2100
}
