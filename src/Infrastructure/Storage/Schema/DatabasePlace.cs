using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Says which database is meant, in every message about one: host, port, database and user, never the password.</summary>
public static class DatabasePlace
{
    /// <summary>The place that a connection string names; an empty text when it is none.</summary>
    public static string Of(string connectionString)
    {
        try
        {
            var parts = new NpgsqlConnectionStringBuilder(connectionString);
            // Several hosts may name a port each, and a socket's folder has the port in its file's name.
            var host = string.IsNullOrEmpty(parts.Host) ? "localhost" : parts.Host;
            return $"{(host.Contains(':', StringComparison.Ordinal) ? host : $"{host}:{parts.Port}")}, database '{parts.Database ?? parts.Username}', user '{parts.Username ?? Environment.UserName}'";
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            return "";
        }
    }

    // The connection's own Host and Port are empty until it is open.
    internal static string Of(NpgsqlConnection connection) => Of(connection.ConnectionString);
}
