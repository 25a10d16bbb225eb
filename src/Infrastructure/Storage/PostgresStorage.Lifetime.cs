using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Storage.Schema;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage;

public sealed partial class PostgresStorage
{
    /// <summary>
    /// Opens and migrates an external database (<c>CAVRA_DATABASE</c>). The login owns the schema and switches to less privileged roles for
    /// normal operation.
    /// </summary>
    /// <param name="replay">Rebuilds a session view from its history with the session state machine. Used for <c>at=</c> queries.</param>
    /// <exception cref="StorageStartException">The database is missing, unreachable, too old, newer, or in use by an older server.</exception>
    public static async Task<PostgresStorage> OpenAsync(
        string connectionString, StorageOptions options, Func<SessionHistory, SessionView?> replay, TimeProvider time, ILoggerFactory loggerFactory,
        CancellationToken cancellationToken = default)
    {
        await ConnectionPoolerValidator.EnsureDedicatedConnectionAsync(connectionString, cancellationToken);
        // Take the lock before migrating, so that a newer server cannot change the schema while another server is running.
        var serverLock = options.ClusterId is { } cluster
            ? await DatabaseServerLock.AcquireAsync(
                connectionString, cluster, loggerFactory.CreateLogger("Cavra.Actors.Storage.Connections"), time, cancellationToken)
            : null;
        try
        {
            var storage = await MigrateAndOpenAsync(
                connectionString, _ => (connectionString, true), options, replay, time, loggerFactory, cancellationToken);
            storage._serverLock = serverLock;
            return storage;
        }
        catch
        {
            if (serverLock is not null) await serverLock.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens and migrates the database of a private PostgreSQL cluster.</summary>
    /// <param name="replay">Rebuilds a session view from its history with the session state machine. Used for <c>at=</c> queries.</param>
    /// <exception cref="StorageStartException">The database is newer than this version of Cavra, or a migration failed.</exception>
    public static Task<PostgresStorage> OpenAsync(
        PrivatePostgresCluster cluster,
        StorageOptions options,
        Func<SessionHistory, SessionView?> replay,
        TimeProvider time,
        ILoggerFactory loggerFactory,
        CancellationToken cancellationToken = default
    ) => MigrateAndOpenAsync(
        cluster.OwnerConnectionString, role => (cluster.GetConnectionString(role), false), options with { DatabaseDirectory = cluster.Home },
        replay, time, loggerFactory, cancellationToken);

    /// <summary>Adds a callback that runs when a failover has lost commits, before the database is used again. It must not block.</summary>
    public void OnCommitsLost(Action callback) => _connections.Failover?.OnCommitsLost(callback);

    /// <summary>Waits for queued appends to complete, then closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_indexBuilder is not null) await _indexBuilder.DisposeAsync();
        if (_splitter is not null) await _splitter.DisposeAsync();
        await _cleaner.DisposeAsync();
        await _abandonedFiles.DisposeAsync();
        await _planIndexer.DisposeAsync();
        await _groupCommit.DisposeAsync();
        await _sessionIds.ReleaseOnShutdownAsync();
        _sessionIdLock.Dispose();
        await _connections.DisposeAsync();
        Database.Dispose();
        if (_serverLock is not null) await _serverLock.DisposeAsync();
    }

    private static async Task<PostgresStorage> MigrateAndOpenAsync(
        string ownerConnectionString, Func<string, (string, bool)> getConnectionString, StorageOptions options,
        Func<SessionHistory, SessionView?> replay, TimeProvider time,
        ILoggerFactory loggerFactory, CancellationToken cancellationToken)
    {
        var logger = loggerFactory.CreateLogger("Cavra.Actors.Storage.Schema");
        var usedDirectory = options.KeepsInstallation && Directory.Exists(options.WitnessDirectory) ? options.WitnessDirectory : null;
        var layout = await new DataFormatGuard(ownerConnectionString, options.OlderServerTimeout, logger).MigrateAloneAsync(
            () => SchemaMigrator.ApplyMigrationsAsync(
                ownerConnectionString, SchemaMigrator.EmbeddedMigrations, logger, cancellationToken, usedDirectory),
            cancellationToken);
        var failover = options.ClusterId is null ? null : await StartFailoverGuardAsync(new(ownerConnectionString, layout, options, logger));
        var splitter = await PackedEventRowSplitter.StartAsync(ownerConnectionString, layout, logger, time, cancellationToken);
        return new(new StorageConnections(getConnectionString, options, layout, failover), replay, time, loggerFactory)
        {
            _splitter = splitter,
            _indexBuilder = BackgroundIndexBuilder.StartIfNeeded(ownerConnectionString, layout, logger, time),
        };

        async Task<FailoverGuard> StartFailoverGuardAsync(FailoverGuard guard)
        {
            try
            {
                await guard.StartAsync(cancellationToken);
                return guard;
            }
            catch
            {
                await guard.DisposeAsync();
                throw;
            }
        }
    }
}
