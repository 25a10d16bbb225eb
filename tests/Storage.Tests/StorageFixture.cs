using Cavra.Actors.Storage.Notifications;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests;

/// <summary>A fresh database with the storage opened on it, using the same roles as a private cluster.</summary>
public sealed class StorageFixture : IAsyncLifetime
{
    public TestDatabase Database { get; private set; } = null!;

    public PostgresStorage Storage { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Database = await TestDatabase.CreateAsync();
        Storage = await OpenStorageAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Storage.DisposeAsync();
        await Database.DisposeAsync();
    }

    /// <summary>Opens another storage instance on the same database, as a second silo would.</summary>
    public Task<PostgresStorage> OpenStorageAsync(StorageOptions? options = null, TimeProvider? time = null) =>
        PostgresStorage.OpenAsync(
            Database.OwnerConnectionString,
            options
                ?? new()
                {
                    NotificationRoutes = new NotificationRoutingTable([new("ops", ["session.completed"]), new("pager", ["session.completed"])]),
                },
            _ => null,
            time ?? TimeProvider.System,
            NullLoggerFactory.Instance
        );

    public async Task<NpgsqlConnection> OpenConnectionAsync(string role = "cavra_owner")
    {
        var connection = new NpgsqlConnection(Database.GetConnectionString(role) + ";Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    public async Task<object?> QueryScalarAsync(string sql, string role = "cavra_owner")
    {
        await using var connection = await OpenConnectionAsync(role);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
