using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores the keys that protect the web console's cookies.</summary>
public sealed class ConsoleKeyStore : IConsoleKeyStore
{
    private readonly StorageConnections _connections;

    internal ConsoleKeyStore(StorageConnections connections) => _connections = connections;

    /// <inheritdoc/>
    public IReadOnlyCollection<string> ReadAll()
    {
        using var connection = _connections.SystemDataSource.OpenConnection();
        using var command = new NpgsqlCommand("SELECT sealed_key FROM console_keys ORDER BY created_at, name", connection);
        using var reader = command.ExecuteReader();
        var keys = new List<string>();
        while (reader.Read()) keys.Add(reader.GetString(0));
        return keys;
    }

    /// <inheritdoc/>
    public void Add(string name, string sealedKey)
    {
        using var connection = _connections.SystemDataSource.OpenConnection();
        using var command = new NpgsqlCommand("INSERT INTO console_keys (name, sealed_key) VALUES ($1, $2) ON CONFLICT DO NOTHING", connection)
        {
            Parameters = { new() { Value = name }, new() { Value = sealedKey } },
        };
        command.ExecuteNonQuery();
    }
}
