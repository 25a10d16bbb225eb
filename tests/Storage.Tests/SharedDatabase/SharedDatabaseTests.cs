using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.SharedDatabase;

/// <summary>Tests opening a database through a connection pooler or while other servers use it.</summary>
[Trait("Tier", "Slow")]
public sealed class SharedDatabaseTests : IAsyncLifetime
{
    private TestDatabase _database = null!;

    public async ValueTask InitializeAsync() => _database = await TestDatabase.CreateAsync();

    public async ValueTask DisposeAsync() => await _database.DisposeAsync();

    [Theory]
    [InlineData("transaction")]
    [InlineData("statement")]
    public async Task Open_PoolerNotInSessionMode_ThrowsNamingRequiredMode(string mode)
    {
        using var bouncer = await PgBouncerProcess.StartAsync(_database.OwnerConnectionString, mode);
        var error = await Should.ThrowAsync<StorageStartException>(
            () => OpenAsync(bouncer.ToPooledConnectionString(_database.OwnerConnectionString)));
        error.Code.ShouldBe("database_pooler_unsuitable");
        error.Message.ShouldContain("pool_mode = session");
        error.Message.ShouldContain(_database.Name);
    }

    [Fact]
    public async Task Open_PoolerInSessionMode_Succeeds()
    {
        using var bouncer = await PgBouncerProcess.StartAsync(_database.OwnerConnectionString, "session");
        await using var storage = await OpenAsync(bouncer.ToPooledConnectionString(_database.OwnerConnectionString));
        (await storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()))).Outcome.ShouldBe(Cavra.Actors.Journal.AppendOutcome.Committed);
        (await storage.Sessions.ListSessionsAsync(Tenant, new(), default)).Items.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Open_SecondStandaloneServer_ThrowsUntilFirstStops()
    {
        var standalone = new StorageOptions { ClusterId = "" };
        await using (await OpenAsync(_database.OwnerConnectionString, standalone))
        {
            var error = await Should.ThrowAsync<StorageStartException>(() => OpenAsync(_database.OwnerConnectionString, standalone));
            error.Code.ShouldBe("database_in_use");
            error.Message.ShouldContain("CAVRA_DATABASE");
        }
        await using var next = await OpenAsync(_database.OwnerConnectionString, standalone);
    }

    /// <summary>
    /// Servers that discover each other through Redis and servers that use the database would form two clusters, and each would run every
    /// session.
    /// </summary>
    [Theory]
    [InlineData("Redis cavra", "Postgres cavra")]
    [InlineData("Postgres a", "Postgres b")]
    [InlineData("Postgres a", "")]
    [InlineData("", "Postgres a")]
    public async Task Open_DifferentClusterId_ThrowsDatabaseInUse(string first, string second)
    {
        await using (await OpenAsync(_database.OwnerConnectionString, new StorageOptions { ClusterId = first }))
        {
            if (first.Length > 0) await (await OpenAsync(_database.OwnerConnectionString, new StorageOptions { ClusterId = first })).DisposeAsync();
            var error = await Should.ThrowAsync<StorageStartException>(
                () => OpenAsync(_database.OwnerConnectionString, new StorageOptions { ClusterId = second }));
            error.Code.ShouldBe("database_in_use");
            error.Message.ShouldContain("CAVRA_CLUSTER__ID");
        }
        await using var next = await OpenAsync(_database.OwnerConnectionString, new StorageOptions { ClusterId = second });
    }

    /// <summary>Index creation must not wait on anything that a server holds for its whole lifetime.</summary>
    [Fact]
    public async Task Open_StandaloneServerWithInvalidIndex_RebuildsIndex()
    {
        await using (await OpenAsync(_database.OwnerConnectionString))
        {
            // Open the storage once to create all indexes.
        }

        await using var connection = new NpgsqlConnection(_database.OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var interrupt = new NpgsqlCommand(
            "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'execution_sessions_requester_by_time'::regclass", connection);
        (await interrupt.ExecuteNonQueryAsync()).ShouldBe(1);

        await using var storage = await OpenAsync(_database.OwnerConnectionString, new StorageOptions { ClusterId = "" });

        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));
        await using var validIndexQuery = new NpgsqlCommand(
            "SELECT count(*) FROM pg_index WHERE indexrelid = to_regclass('execution_sessions_requester_by_time') AND indisvalid", connection);
        await poller.UntilAsync(async token => await validIndexQuery.ExecuteScalarAsync(token) is 1L, "the index to be rebuilt");
    }

    private static Task<PostgresStorage> OpenAsync(string connectionString, StorageOptions? options = null)
        => PostgresStorage.OpenAsync(connectionString, options ?? new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);
}
