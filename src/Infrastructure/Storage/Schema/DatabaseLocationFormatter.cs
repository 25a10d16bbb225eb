using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Describes a database for error messages by its host, port, name and user. Never includes the password.</summary>
public static class DatabaseLocationFormatter
{
    /// <summary>Describes the database in a connection string. Returns an empty string if the connection string is invalid.</summary>
    public static string FormatLocation(string connectionString)
    {
        try
        {
            var parts = new NpgsqlConnectionStringBuilder(connectionString);
            // A host list may already include a port for each host. For a socket directory, the port is part of the socket file name.
            var host = string.IsNullOrEmpty(parts.Host) ? "localhost" : parts.Host;
            return $"{(host.Contains(':', StringComparison.Ordinal) ? host : $"{host}:{parts.Port}")}, database '{parts.Database ?? parts.Username}', user '{parts.Username ?? Environment.UserName}'";
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            return "";
        }
    }

    // Uses the connection string, because the connection's host and port properties are empty until it is open.
    internal static string FormatLocation(NpgsqlConnection connection) => FormatLocation(connection.ConnectionString);
}
