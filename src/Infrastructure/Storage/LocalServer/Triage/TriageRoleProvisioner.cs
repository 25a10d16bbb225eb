using Npgsql;

namespace Cavra.Actors.Storage.LocalServer.Triage;

/// <summary>Creates the role that the triage proxy admits. The role can only view and terminate its own SQL sessions.</summary>
internal static class TriageRoleProvisioner
{
    private const string CreateRoleSql = $"""
        DO $$ BEGIN
          IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{PostgresTriageProxy.Role}') THEN
            CREATE ROLE {PostgresTriageProxy.Role} LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS CONNECTION LIMIT 20;
          END IF;
        END $$;
        ALTER ROLE {PostgresTriageProxy.Role} SET statement_timeout = '15min';
        ALTER ROLE {PostgresTriageProxy.Role} SET idle_session_timeout = '15min';
        ALTER ROLE {PostgresTriageProxy.Role} SET default_transaction_read_only = on;
        REVOKE ALL ON SCHEMA public FROM PUBLIC;
        REVOKE TEMPORARY ON DATABASE {PostgresTriageProxy.Database} FROM PUBLIC;
        """;

    /// <summary>Creates the role if it does not exist. Requires the owner's connection to the triage database.</summary>
    internal static async Task EnsureRoleAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(CreateRoleSql, connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
