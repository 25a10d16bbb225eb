using Cavra.Actors.Installation.Files;
using Cavra.Actors.Storage.LocalServer.Triage;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// A PostgreSQL cluster that Cavra manages itself, using the installed server binaries. It listens only on a Unix socket and never runs as
/// root. Cavra starts or adopts it at startup, supervises it, and stops it at shutdown.
/// </summary>
public sealed class PrivatePostgresCluster : IAsyncDisposable
{
    private readonly PrivatePostgresOptions _options;
    private readonly PostgresProcessController _control;
    private readonly ILogger _logger;
    private readonly FileStream? _serverLock;
    private PostgresSupervisor? _supervisor;
    private PostgresTriageProxy? _triageProxy;

    private PrivatePostgresCluster(PrivatePostgresOptions options, PostgresProcessController control, ILogger logger, FileStream? serverLock)
    {
        _options = options;
        _control = control;
        _logger = logger;
        _serverLock = serverLock;
    }

    /// <summary>The PostgreSQL process ID, as recorded in <c>pids.json</c>. Changes after a restart.</summary>
    public int ProcessId => _control.ProcessId;

    /// <summary>Whether PostgreSQL was already running and was adopted instead of started.</summary>
    public bool WasAdopted { get; private set; }

    public string SocketDirectory => _control.Layout.SocketDirectory;

    /// <summary>
    /// The directory that contains all of the cluster's files. It may be outside the data directory (see <see cref="LocationWarning"/>).
    /// </summary>
    public string Home => _control.Layout.Home;

    /// <summary>If the files are in a fallback location, a message that explains where and why; otherwise null.</summary>
    public string? LocationWarning => _control.Layout.LocationWarning;

    /// <summary>Raised with the new process ID after PostgreSQL exits unexpectedly and is restarted.</summary>
    public event EventHandler<PostgresRestartedEventArgs>? Restarted;

    /// <summary>The connection string for the role that owns the schema.</summary>
    public string OwnerConnectionString => GetConnectionString(PostgresConfigWriter.OwnerRole, _options.Database);

    /// <summary>Returns the connection string for a role and the Cavra database.</summary>
    public string GetConnectionString(string role) => GetConnectionString(role, _options.Database);

    public string GetConnectionString(string role, string database) => new NpgsqlConnectionStringBuilder
    {
        Host = SocketDirectory,
        Port = PostgresFileLayout.Port,
        Username = role,
        Database = database,
    }.ConnectionString;

    /// <summary>Initializes the cluster if necessary, starts or adopts its server, and creates the database.</summary>
    /// <exception cref="StorageStartException">
    /// The binaries are missing or too old, another Cavra server is using the directory, or PostgreSQL fails to start.
    /// </exception>
    public static async Task<PrivatePostgresCluster> StartAsync(
        PrivatePostgresOptions options, ILogger logger, TimeProvider time, CancellationToken cancellationToken = default)
    {
        var identity = PostgresOsUser.ResolveUser();
        var layout = await PostgresFileLayout.PrepareDirectoriesAsync(options.DataDirectory, identity, cancellationToken);
        if (layout.LocationWarning is not null) logger.LogFallbackLocation(layout.LocationWarning);
        var serverLock = options.IsShared ? null : AcquireServerLock(layout, options.DataDirectory);
        try
        {
            var binaries = await PostgresBinaries.FindInstalledAsync(options.BinaryDirectory, layout.DataMajorVersion, cancellationToken);
            var control = new PostgresProcessController(binaries, identity, layout, options, logger, time);
            var cluster = new PrivatePostgresCluster(options, control, logger, serverLock);
            cluster.WasAdopted = await control.StartOrAdoptAsync(cancellationToken);
            await cluster.EnsureDatabaseAsync(cancellationToken);
            if (!options.IsShared)
            {
                cluster._triageProxy = PostgresTriageProxy.StartListening(options.DataDirectory, layout.SocketDirectory, logger);
                cluster._supervisor = PostgresSupervisor.StartSupervising(control, pid => cluster.Restarted?.Invoke(cluster, new(pid)), logger, time);
            }
            return cluster;
        }
        catch
        {
            if (serverLock is not null) await serverLock.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Stops PostgreSQL (fast shutdown, then immediate) and deletes the cluster's files, including those in a fallback location.
    /// </summary>
    /// <exception cref="StorageStartException">The files belong to another data directory.</exception>
    public static async Task StopAndDeleteAsync(
        string dataDirectory, ILogger logger, TimeProvider time, CancellationToken cancellationToken = default)
    {
        dataDirectory = Path.GetFullPath(dataDirectory);
        var location = PrivateDatabaseLocation.FromDataDirectory(dataDirectory);
        if (location is null) return;
        if (!Directory.Exists(location.HomeDirectory))
        {
            File.Delete(Path.Combine(dataDirectory, PrivateDatabaseLocation.LocationFileName));
            return;
        }
        var identity = PostgresOsUser.ResolveUser();
        var layout = await PostgresFileLayout.PrepareDirectoriesAsync(dataDirectory, identity, cancellationToken);
        await using var serverLock = AcquireServerLock(layout, dataDirectory);
        if (layout.IsInitialized)
        {
            var binaries = await PostgresBinaries.FindInstalledAsync(null, layout.DataMajorVersion, cancellationToken);
            await new PostgresProcessController(binaries, identity, layout, new() { DataDirectory = dataDirectory }, logger, time).StopServerAsync();
        }
        Directory.Delete(layout.Home, recursive: true);
        if (Directory.Exists(layout.SocketDirectory)) Directory.Delete(layout.SocketDirectory, recursive: true);
        File.Delete(Path.Combine(dataDirectory, PrivateDatabaseLocation.LocationFileName));
    }

    /// <summary>Stops the server, unless the cluster is shared.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_triageProxy is not null) await _triageProxy.DisposeAsync();
        if (_supervisor is not null) await _supervisor.DisposeAsync();
        if (!_options.IsShared)
        {
            await _control.StopServerAsync();
            _logger.LogPostgresStopped();
        }
        if (_serverLock is not null) await _serverLock.DisposeAsync();
    }

    private static FileStream AcquireServerLock(PostgresFileLayout layout, string dataDirectory)
    {
        try
        {
            // The kernel releases the file lock when the process exits, even after a crash.
            return new FileStream(layout.ServerLockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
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
        await using var connection = new NpgsqlConnection(GetConnectionString(PostgresConfigWriter.OwnerRole, "postgres") + ";Pooling=false");
        await connection.OpenAsync(cancellationToken);
        if (!_options.IsShared) await TriageRoleProvisioner.EnsureRoleAsync(connection, cancellationToken);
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
public sealed class PostgresRestartedEventArgs(int processId) : EventArgs
{
    /// <summary>The ID of the new PostgreSQL process.</summary>
    public int ProcessId { get; } = processId;
}
