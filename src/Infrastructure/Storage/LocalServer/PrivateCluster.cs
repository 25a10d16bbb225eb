using Cavra.Actors.Installation.Files;
using Cavra.Actors.Storage.LocalServer.Triage;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// A PostgreSQL cluster that Cavra manages itself, using the installed server binaries. It listens only on a Unix socket and never runs as
/// root. Cavra starts or adopts it at startup, supervises it, and stops it at shutdown.
/// </summary>
public sealed class PrivateCluster : IAsyncDisposable
{
    private readonly PrivateClusterOptions _options;
    private readonly PostmasterControl _control;
    private readonly ILogger _logger;
    private readonly FileStream? _hostLock;
    private ClusterSupervisor? _supervisor;
    private TriageProxy? _triage;

    private PrivateCluster(PrivateClusterOptions options, PostmasterControl control, ILogger logger, FileStream? hostLock)
    {
        _options = options;
        _control = control;
        _logger = logger;
        _hostLock = hostLock;
    }

    /// <summary>The PostgreSQL process ID, as recorded in <c>pids.json</c>. Changes after a restart.</summary>
    public int ProcessId => _control.ProcessId;

    /// <summary>Whether PostgreSQL was already running and was adopted instead of started.</summary>
    public bool WasAdopted { get; private set; }

    public string SocketDirectory => _control.Layout.SocketDirectory;

    /// <summary>
    /// The directory that contains all of the cluster's files. It may be outside the data directory (see <see cref="Note"/>).
    /// </summary>
    public string Home => _control.Layout.Home;

    /// <summary>If the files are in a fallback location, a message that explains where and why; otherwise null.</summary>
    public string? Note => _control.Layout.Note;

    /// <summary>Raised with the new process ID after PostgreSQL exits unexpectedly and is restarted.</summary>
    public event EventHandler<PrivateClusterRestartedEventArgs>? Restarted;

    /// <summary>The connection string for the role that owns the schema.</summary>
    public string OwnerConnectionString => ConnectionString(ClusterConfiguration.OwnerRole, _options.Database);

    /// <summary>Returns the connection string for a role and the Cavra database.</summary>
    public string ConnectionString(string role) => ConnectionString(role, _options.Database);

    public string ConnectionString(string role, string database) => new NpgsqlConnectionStringBuilder
    {
        Host = SocketDirectory,
        Port = ClusterLayout.Port,
        Username = role,
        Database = database,
    }.ConnectionString;

    /// <summary>Initializes the cluster if necessary, starts or adopts its server, and creates the database.</summary>
    /// <exception cref="StorageStartException">
    /// The binaries are missing or too old, another Cavra server is using the directory, or PostgreSQL fails to start.
    /// </exception>
    public static async Task<PrivateCluster> StartAsync(
        PrivateClusterOptions options, ILogger logger, TimeProvider time, CancellationToken cancellationToken = default)
    {
        var identity = ServerIdentity.Resolve();
        var layout = await ClusterLayout.PrepareAsync(options.DataDirectory, identity, cancellationToken);
        if (layout.Note is not null) logger.PlaceChosen(layout.Note);
        var hostLock = options.Shared ? null : TakeHostLock(layout, options.DataDirectory);
        try
        {
            var binaries = await ServerBinaries.FindAsync(options.BinaryDirectory, layout.ClusterMajor, cancellationToken);
            var control = new PostmasterControl(binaries, identity, layout, options, logger, time);
            var cluster = new PrivateCluster(options, control, logger, hostLock);
            cluster.WasAdopted = await control.StartOrAdoptAsync(cancellationToken);
            await cluster.EnsureDatabaseAsync(cancellationToken);
            if (!options.Shared)
            {
                cluster._triage = TriageProxy.Open(options.DataDirectory, layout.SocketDirectory, logger);
                cluster._supervisor = ClusterSupervisor.Start(control, pid => cluster.Restarted?.Invoke(cluster, new(pid)), logger, time);
            }
            return cluster;
        }
        catch
        {
            if (hostLock is not null) await hostLock.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Stops PostgreSQL (fast shutdown, then immediate) and deletes the cluster's files, including those in a fallback location.
    /// </summary>
    /// <exception cref="StorageStartException">The files belong to another data directory.</exception>
    public static async Task RemoveAsync(string dataDirectory, ILogger logger, TimeProvider time, CancellationToken cancellationToken = default)
    {
        dataDirectory = Path.GetFullPath(dataDirectory);
        if (DatabasePlace.Of(dataDirectory) is not { } place) return;
        if (!Directory.Exists(place.Home))
        {
            File.Delete(Path.Combine(dataDirectory, DatabasePlace.NoteFile));
            return;
        }
        var identity = ServerIdentity.Resolve();
        var layout = await ClusterLayout.PrepareAsync(dataDirectory, identity, cancellationToken);
        await using var hostLock = TakeHostLock(layout, dataDirectory);
        if (layout.IsInitialized)
        {
            var binaries = await ServerBinaries.FindAsync(null, layout.ClusterMajor, cancellationToken);
            await new PostmasterControl(binaries, identity, layout, new() { DataDirectory = dataDirectory }, logger, time).StopAsync();
        }
        Directory.Delete(layout.Home, recursive: true);
        if (Directory.Exists(layout.SocketDirectory)) Directory.Delete(layout.SocketDirectory, recursive: true);
        File.Delete(Path.Combine(dataDirectory, DatabasePlace.NoteFile));
    }

    /// <summary>Stops the server, unless the cluster is shared.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_triage is not null) await _triage.DisposeAsync();
        if (_supervisor is not null) await _supervisor.DisposeAsync();
        if (!_options.Shared)
        {
            await _control.StopAsync();
            _logger.Stopped();
        }
        if (_hostLock is not null) await _hostLock.DisposeAsync();
    }

    private static FileStream TakeHostLock(ClusterLayout layout, string dataDirectory)
    {
        try
        {
            // The kernel releases the file lock when the process exits, even after a crash.
            return new FileStream(layout.HostLockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new StorageStartException(
                "data_directory_in_use",
                $"Another Cavra server is using {Path.GetFullPath(dataDirectory)}. Stop it (cavra down) or choose another CAVRA_DATA.",
                e
            );
        }
    }

    private async Task EnsureDatabaseAsync(CancellationToken cancellationToken)
    {
        await using var connection = new NpgsqlConnection(ConnectionString(ClusterConfiguration.OwnerRole, "postgres") + ";Pooling=false");
        await connection.OpenAsync(cancellationToken);
        if (!_options.Shared) await TriageRole.EnsureAsync(connection, cancellationToken);
        await using var exists = new NpgsqlCommand("SELECT 1 FROM pg_database WHERE datname = $1", connection);
        exists.Parameters.Add(new() { Value = _options.Database });
        if (await exists.ExecuteScalarAsync(cancellationToken) is not null) return;
        var name = new NpgsqlCommandBuilder().QuoteIdentifier(_options.Database);
#pragma warning disable CA2100 // The name is quoted and comes from the configuration.
        await using var create = new NpgsqlCommand($"CREATE DATABASE {name}", connection);
#pragma warning restore CA2100
        await create.ExecuteNonQueryAsync(cancellationToken);
    }
}

/// <summary>Event data for a restart of the private PostgreSQL after an unexpected exit.</summary>
public sealed class PrivateClusterRestartedEventArgs(int processId) : EventArgs
{
    /// <summary>The ID of the new PostgreSQL process.</summary>
    public int ProcessId { get; } = processId;
}
