using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Copying;

/// <summary>Measures the database's disk if it is on this machine, and otherwise lets PostgreSQL try a write.</summary>
/// <param name="directory">The directory of a private database, or null.</param>
/// <param name="onLargeWrite">Called before each write that is worth cleaning up.</param>
internal sealed class DatabaseDisk(DatabaseExecutor database, string? directory, Action onLargeWrite, TimeProvider time) : IDatabaseDisk
{
    // Four segments of the write-ahead log.
    private const long ReservedBytes = 64 << 20;

    // A run's events take as much, so a command's manifests and secrets may use the reserve.
    private const long MaxUncheckedBytes = 256 << 10;
    private const long BytesPerProbe = 64 << 20;

    // Cavra's role may not read data_directory, but Debian names each cluster after its directory.
    private const string DebianDirectorySql = """
        SELECT '/var/lib/postgresql/' || name FROM current_setting('cluster_name') name
        WHERE name <> '' AND inet_client_addr() IS NOT DISTINCT FROM inet_server_addr()
        """;

    private static readonly TimeSpan ProbeLifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task<bool>? _probe;
    private long _probedAt;
    private long _bytesSinceProbe;

    public async Task<bool> HasRoomAsync(long bytes, CancellationToken cancellationToken)
    {
        if (bytes <= MaxUncheckedBytes)
            return true;
        onLargeWrite();
        return MeasureFreeBytes(directory ?? await FindDebianDirectoryAsync(cancellationToken)) is { } free
            ? free - bytes >= ReservedBytes
            : await ProbeAsync(bytes).WaitAsync(cancellationToken);
    }

    private static long? MeasureFreeBytes(string? path)
    {
        try
        {
            return Directory.Exists(path) && new DriveInfo(path) is { TotalSize: > 0 } drive ? drive.AvailableFreeSpace : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private Task<string?> FindDebianDirectoryAsync(CancellationToken cancellationToken) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(DebianDirectorySql),
        static async (rows, token) => await rows.ReadAsync(token) ? rows.GetString(0) : null,
        cancellationToken);

    private Task<bool> ProbeAsync(long bytes)
    {
        lock (_lock)
        {
            _bytesSinceProbe += bytes;
            var isOutdated = _bytesSinceProbe > BytesPerProbe || time.GetElapsedTime(_probedAt) > ProbeLifetime;
            if (_probe is { IsCompleted: false } || (_probe is { IsCompletedSuccessfully: true } && !isOutdated))
                return _probe;
            _bytesSinceProbe = 0;
            _probedAt = time.GetTimestamp();
            return _probe = database.ExecuteOnceAsync(
                DatabaseExecutor.CreateCommand("SELECT has_disk_room($1)", (int)((ReservedBytes + BytesPerProbe) >> 20)),
                static async (rows, token) => await rows.ReadAsync(token) && rows.GetBoolean(0));
        }
    }
}
