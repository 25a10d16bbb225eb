using System.Security.Cryptography;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Creates the writer and reader roles and lets the login assume them. Runs at every startup instead of in a migration: roles are
/// server-wide, so a database that was restored elsewhere or has a new login lacks them even though it is fully migrated.
/// </summary>
internal static class DatabaseRoleProvisioner
{
    // Since this PostgreSQL version, creating a role grants membership in it but not the right to `SET ROLE`.
    private const int MinVersionWithSetOption = 16;

    internal static async Task<DatabaseLayout> EnsureRolesAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
    {
        var defaultLayout = DatabaseLayout.Default with { Schema = schema };
        if (await ReadRolesFromPoliciesAsync(connection, cancellationToken) is var (writer, reader))
        {
            var recorded = new DatabaseLayout(schema, writer, reader);
            return await GrantRolesOrGetErrorAsync(connection, recorded, cancellationToken) is not { } recordedError
                ? recorded
                : throw CreateMissingPrivilegeError(connection, recorded, recordedError);
        }

        var error = await GrantRolesOrGetErrorAsync(connection, defaultLayout, cancellationToken);
        if (error is null) return defaultLayout;
        if (await CanAssumeRoleAsync(connection, defaultLayout.WriterRole, cancellationToken) is null)
            throw CreateMissingPrivilegeError(connection, defaultLayout, error);
        // The default roles belong to another instance on this server and can read its data, so create separate roles for this instance.
        var suffix = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(connection.UserName ?? "")))[..8];
        var uniqueLayout = new DatabaseLayout(schema, $"{defaultLayout.WriterRole}_{suffix}", $"{defaultLayout.ReaderRole}_{suffix}");
        return await GrantRolesOrGetErrorAsync(connection, uniqueLayout, cancellationToken) is not { } uniqueError
            ? uniqueLayout
            : throw CreateMissingPrivilegeError(connection, uniqueLayout, uniqueError);
    }

    // In a migrated database, the row-level security policies record which roles are in use.
    private static async Task<(string Writer, string Reader)?> ReadRolesFromPoliciesAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("""
            SELECT w.polroles[1]::regrole::text, r.polroles[1]::regrole::text FROM pg_policy w JOIN pg_policy r USING (polrelid)
            WHERE polrelid = to_regclass('execution_events') AND w.polname = 'all_tenants' AND r.polname = 'one_tenant'
            """, connection);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        return await row.ReadAsync(cancellationToken) ? (row.GetString(0), row.GetString(1)) : null;
    }

    private static async Task<PostgresException?> GrantRolesOrGetErrorAsync(
        NpgsqlConnection connection,
        DatabaseLayout layout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            foreach (var role in new[] { layout.WriterRole, layout.ReaderRole }) await EnsureRoleGrantedAsync(connection, role, cancellationToken);
            return null;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return e;
        }
    }

    private static async Task EnsureRoleGrantedAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        if (await CanAssumeRoleAsync(connection, role, cancellationToken) is null) await CreateRoleAsync(connection, role, cancellationToken);
        if (await CanAssumeRoleAsync(connection, role, cancellationToken) is true) return;
        var options = SupportsSetOption(connection) ? " WITH INHERIT FALSE, SET TRUE" : "";
        await ExecuteSqlAsync(connection, $"GRANT {DatabaseLayout.QuoteIdentifier(role)} TO CURRENT_USER{options}", cancellationToken);
    }

    private static bool SupportsSetOption(NpgsqlConnection connection) => connection.PostgreSqlVersion.Major >= MinVersionWithSetOption;

    // Returns null if the role does not exist.
    private static async Task<bool?> CanAssumeRoleAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        var sql = SupportsSetOption(connection)
            ? "SELECT pg_has_role(current_user, oid, 'SET') FROM pg_roles WHERE rolname = $1"
            : "SELECT pg_has_role(current_user, oid, 'MEMBER') FROM pg_roles WHERE rolname = $1";
        await using var command = new NpgsqlCommand(sql, connection) { Parameters = { new() { Value = role } } };
        return await command.ExecuteScalarAsync(cancellationToken) as bool?;
    }

    private static async Task CreateRoleAsync(NpgsqlConnection connection, string role, CancellationToken cancellationToken)
    {
        try
        {
            await ExecuteSqlAsync(connection, $"CREATE ROLE {DatabaseLayout.QuoteIdentifier(role)} LOGIN", cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.UniqueViolation)
        {
            // Another instance on this PostgreSQL server created the role concurrently.
        }
    }

    private static StorageStartException CreateMissingPrivilegeError(NpgsqlConnection connection, DatabaseLayout layout, PostgresException error) =>
        new(
            "database_right_missing",
            $"'{connection.UserName}' is not allowed to assume the roles {layout.WriterRole} and {layout.ReaderRole} ({error.MessageText}). Grant it CREATEROLE, or ask an administrator to run: "
                + $"GRANT {layout.WriterRole}, {layout.ReaderRole} TO {connection.UserName}; the roles must exist (CREATE ROLE {layout.WriterRole} LOGIN; CREATE ROLE {layout.ReaderRole} LOGIN).",
            error
        );

#pragma warning disable CA2100 // Quoted names.
    private static async Task ExecuteSqlAsync(NpgsqlConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
#pragma warning restore CA2100
}
