using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Redaction;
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
/// Opens the database before the grains start and closes it after they stop. Uses the configured database, or else a private PostgreSQL
/// server in the data directory.
/// </summary>
public sealed class SiloStorage(SiloSettings settings, SiloIdentity identity, TimeProvider time, ILoggerFactory loggers, Meter? meter = null)
    : IHostedService,
        IAsyncDisposable
{
    private PostgresStorage? _storage;
    private PrivatePostgresCluster? _cluster;
    private InstallationSecrets? _secrets;
    private Task? _openTask;

    internal string ServerName => identity.ServerName;

    /// <summary>The open database. Blocks while the database is still opening.</summary>
    /// <exception cref="InvalidOperationException">The server has not started.</exception>
    public PostgresStorage Storage =>
        _storage ?? WaitForStorage() ?? throw new InvalidOperationException("The database is not open yet because the server has not started.");

    /// <summary>The patterns of the secrets that a search must not find. Null on a server that runs only the database.</summary>
    public RedactionRules? Redaction { get; init; }

    /// <summary>The queue of committed changes that have not been published to readers yet.</summary>
    public ChangeOutbox Changes { get; } = new();

    /// <summary>The secrets that all servers of the installation share.</summary>
    public InstallationSecrets Secrets => Storage is not null && _secrets is { } secrets ? secrets
        : throw new InvalidOperationException("This server runs only the database.");

    /// <summary>The connection string for users and tools on this machine, as published in <c>dev.json</c>.</summary>
    public string ConnectionString => _cluster?.OwnerConnectionString ?? settings.Database ?? "";

    /// <summary>
    /// Starts opening the database in the background while the server is being built. The first service that needs the database waits for
    /// it.
    /// </summary>
    public void StartOpening() => _openTask = Task.Run(() => OpenStorageAndSecretsAsync(CancellationToken.None));

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => _openTask ??= OpenStorageAndSecretsAsync(cancellationToken);

    /// <summary>
    /// Clears the Orleans membership table of a private database. Call this only when no listed silo can be running. Otherwise, a joining
    /// silo would wait for each stale entry.
    /// </summary>
    public async Task ClearMembershipTableAsync(CancellationToken cancellationToken)
    {
        // An external database may list silos of clusters that this machine does not know about.
        if (_cluster is null) return;
        await using var connection = new NpgsqlConnection(Storage.WriterConnectionString);
        await connection.OpenAsync(cancellationToken);
        await using var command = new NpgsqlCommand("DELETE FROM orleans.orleansmembershiptable", connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private PostgresStorage? WaitForStorage()
    {
#pragma warning disable VSTHRD002 // Services are made synchronously; the task runs on the pool and needs nothing of this thread.
        _openTask?.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        return _storage;
    }

    private async Task OpenStorageAndSecretsAsync(CancellationToken cancellationToken)
    {
        var storage = await OpenDatabaseAsync(cancellationToken);
        try
        {
            await storage.Clock.ObserveAsync(cancellationToken);
            if (settings.Cluster.Role != ClusterRole.Database)
                _secrets = await InstallationSecrets.OpenAndMigrateAsync(
                    storage, settings, new DataDirectory(identity.DataDirectory), loggers, cancellationToken);

            _storage = storage;
        }
        catch
        {
            await storage.DisposeAsync();
            throw;
        }
    }

    private static string MaskSecrets(string text, RedactionRules rules)
    {
        using var redactor = new Redactor(rules);
        return redactor.MaskText(text);
    }

    private async Task<PostgresStorage> OpenDatabaseAsync(CancellationToken cancellationToken)
    {
        var options = new StorageOptions
        {
            ServerName = identity.ServerName,
            NotificationRoutes = settings.Notifications.BuildRouting(),
            OnChanged = Changes.AddChange,
            DecryptHistory = history => new ShellStateProtector(Secrets.Values).DecryptHistoryAsync(history),
            Meter = meter,
            WitnessDirectory = settings.Cluster.IsClient ? null : Path.Combine(identity.DataDirectory, "commits"),
            KeepsInstallation = settings is { Database: not null, Notifications.PublicUrl.Scheme: "https" },
            MaskSecrets = Redaction is { } rules ? text => MaskSecrets(text, rules) : null,
            ArtifactLifetime = settings.ArtifactLifetime,
            SavedCopyLifetime = settings.Sessions.SavedCopyLifetime,
        };
        if (settings.Database is { } configured)
        {
            // The database role runs no grains, so its lock would only keep out the servers that it was started for.
            if (settings.Cluster.Role != ClusterRole.Database)
                options = options with { ClusterId = settings.Cluster.IsShared ? $"{settings.Cluster.Membership} {settings.Cluster.Id}" : "" };
            return await PostgresStorage.OpenAsync(
                configured,
                options,
                static history => SessionHistoryFold.BuildView(history),
                time,
                loggers,
                cancellationToken
            );
        }

        _cluster = await PrivatePostgresCluster.StartAsync(
            new PrivatePostgresOptions { DataDirectory = identity.DataDirectory },
            loggers.CreateLogger("Cavra.Actors.Storage.LocalServer"),
            time,
            cancellationToken
        );
        return await PostgresStorage.OpenAsync(
            _cluster,
            options,
            static history => SessionHistoryFold.BuildView(history),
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
        // Suppress a failure to open: the caller that awaited the task has already received it.
        if (_openTask is { } openTask) await openTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Interlocked.Exchange(ref _storage, null) is { } storage) await storage.DisposeAsync();
        if (Interlocked.Exchange(ref _cluster, null) is { } cluster) await cluster.DisposeAsync();
        _secrets?.Dispose();
    }
}

/// <summary>The data directory and name of a silo process.</summary>
public sealed record SiloIdentity(string DataDirectory, string ServerName = "host");
