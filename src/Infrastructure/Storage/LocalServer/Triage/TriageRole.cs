using Npgsql;

namespace Cavra.Actors.Storage.LocalServer.Triage;

/// <summary>Creates the role that the triage proxy admits. The role can only view and terminate its own SQL sessions.</summary>
internal static class TriageRole
{
    private const string Make = $"""
        DO $$ BEGIN
          IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{TriageProxy.Role}') THEN
            CREATE ROLE {TriageProxy.Role} LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS CONNECTION LIMIT 20;
          END IF;
        END $$;
        ALTER ROLE {TriageProxy.Role} SET statement_timeout = '15min';
        ALTER ROLE {TriageProxy.Role} SET idle_session_timeout = '15min';
        ALTER ROLE {TriageProxy.Role} SET default_transaction_read_only = on;
        REVOKE ALL ON SCHEMA public FROM PUBLIC;
        REVOKE TEMPORARY ON DATABASE {TriageProxy.Database} FROM PUBLIC;
        """;

    /// <summary>Creates the role if it does not exist. Requires the owner's connection to the triage database.</summary>
    internal static async Task EnsureAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(Make, connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
