using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Changes;
using Cavra.Actors.Silo.Credentials;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage;
using Cavra.Actors.Storage.LocalServer;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Opens the database before the grains start and closes it after they ended: a configured one, or a private PostgreSQL under the data directory.
/// </summary>
public sealed class SiloStorage(SiloSettings settings, SiloPlace place, TimeProvider time, ILoggerFactory loggers, Meter? meter = null)
    : IHostedService,
        IAsyncDisposable
{
    private PostgresStorage? _storage;
    private PrivateCluster? _cluster;
    private InstallationSecrets? _secrets;
    private Task? _opening;

    /// <summary>The open storage.</summary>
    /// <exception cref="InvalidOperationException">The host has not started.</exception>
    public PostgresStorage Storage =>
        _storage ?? Opened() ?? throw new InvalidOperationException("The database is not open yet because the server has not started.");

    /// <summary>What was stored and readers are to be told.</summary>
    public ChangeOutbox Changes { get; } = new();

    /// <summary>The secrets that all hosts of the installation share.</summary>
    public InstallationSecrets Secrets => Storage is not null && _secrets is { } secrets ? secrets
        : throw new InvalidOperationException("This server runs only the database.");

    /// <summary>Connection string for people and tools on this machine (dev.json).</summary>
    public string ConnectionString => _cluster?.OwnerConnectionString ?? settings.Database ?? "";

    /// <summary>Opens the database while the host is put together: the first service that needs it waits here.</summary>
    public void Begin() => _opening = Task.Run(() => Open(CancellationToken.None));

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => _opening ??= Open(cancellationToken);

    /// <summary>
    /// Empties the membership in a private database, when nobody whom it names can run: a silo that joins would wait for each of them.
    /// </summary>
    public async Task ForgetSilos(CancellationToken cancellationToken)
    {
        // Another may have silos of clusters that this machine knows nothing of.
        if (_cluster is null) return;
        await using var connection = new NpgsqlConnection(Storage.WriterConnectionString);
        await connection.OpenAsync(cancellationToken);
        await using var command = new NpgsqlCommand("DELETE FROM orleans.orleansmembershiptable", connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private PostgresStorage? Opened()
    {
#pragma warning disable VSTHRD002 // Services are made synchronously; the task runs on the pool and needs nothing of this thread.
        _opening?.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        return _storage;
    }

    private async Task Open(CancellationToken cancellationToken)
    {
        var storage = await OpenDatabase(cancellationToken);
        try
        {
            if (settings.Cluster.Role != ClusterRole.Database)
                _secrets = await InstallationSecrets.Open(storage, settings, new DataDirectory(place.DataDirectory), loggers, cancellationToken);

            _storage = storage;
        }
        catch
        {
            await storage.DisposeAsync();
            throw;
        }
    }

    private async Task<PostgresStorage> OpenDatabase(CancellationToken cancellationToken)
    {
        var options = new StorageOptions
        {
            Host = place.Host,
            Notices = settings.Notifications.Routing(),
            Changed = Changes.Add,
            Meter = meter,
            KeptFileLifetime = settings.KeptFileLifetime,
        };
        if (settings.Database is { } configured)
        {
            options = options with { Cluster = settings.Cluster.IsShared ? $"{settings.Cluster.Membership} {settings.Cluster.Id}" : "" };
            return await PostgresStorage.OpenAsync(
                configured,
                options,
                static history => SessionHistoryFold.View(history),
                time,
                loggers,
                cancellationToken
            );
        }

        _cluster = await PrivateCluster.StartAsync(
            new PrivateClusterOptions { DataDirectory = place.DataDirectory },
            loggers.CreateLogger("Cavra.Actors.Storage.LocalServer"),
            time,
            cancellationToken
        );
        return await PostgresStorage.OpenAsync(
            _cluster,
            options,
            static history => SessionHistoryFold.View(history),
            time,
            loggers,
            cancellationToken
        );
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken) => await DisposeAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // The caller that waited for it got its failure.
        if (_opening is { } opening) await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Exchange(ref _storage, null) is { } storage) await storage.DisposeAsync();
        if (Interlocked.Exchange(ref _cluster, null) is { } cluster) await cluster.DisposeAsync();
        _secrets?.Dispose();
    }
}

/// <summary>Where the silo keeps its files.</summary>
/// <param name="DataDirectory">The installation's data directory.</param>
/// <param name="Host">The name of this process.</param>
public sealed record SiloPlace(string DataDirectory, string Host = "host");
