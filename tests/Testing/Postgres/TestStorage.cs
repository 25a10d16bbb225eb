using Cavra.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>The production stores on a new test database, for tests that do not read session views.</summary>
public sealed class TestStorage : IAsyncDisposable
{
    private readonly TestDatabase _database;

    private TestStorage(TestDatabase database, PostgresStorage stores) => (_database, Stores) = (database, stores);

    public PostgresStorage Stores { get; }

    /// <summary>Creates the database and opens the stores.</summary>
    public static async Task<TestStorage> OpenAsync()
    {
        var database = await TestDatabase.CreateAsync();
        var stores = await PostgresStorage.OpenAsync(
            database.OwnerConnectionString, new(), static _ => null, TimeProvider.System, NullLoggerFactory.Instance);
        return new(database, stores);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Stores.DisposeAsync();
        await _database.DisposeAsync();
    }
}
