using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Storage.Schema;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// Prevents Cavra servers that are not in the same cluster from sharing a database, because they could not see each other's workers and
/// sessions. A standalone server holds the lock exclusively; cluster members share it. The advisory locks belong to a connection, so
/// PostgreSQL releases them when the server dies.
/// </summary>
internal sealed class DatabaseServerLock : IAsyncDisposable
{
    // An arbitrary key that must differ from the advisory lock keys for migrations and large indexes.
    private const long AdvisoryLockKey = 0x43_41_56_52_41_02;

    // The first key of the two-key advisory lock. The second key is a hash of the cluster ID.
    private const int ClusterLockClassId = 0x43_41_56_52;

    // A server that is being replaced may still be closing its connections.
    private static readonly TimeSpan AcquireTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _stopSource = new();
    private readonly string _connectionString;
    private readonly string _clusterId;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private NpgsqlConnection? _connection;
    private Task _monitorTask = Task.CompletedTask;

    private DatabaseServerLock(string connectionString, string clusterId, ILogger logger, TimeProvider time) =>
        (_connectionString, _clusterId, _logger, _time) = (connectionString, clusterId, logger, time);

    /// <summary>Acquires the lock and keeps it until the returned object is disposed.</summary>
    /// <param name="clusterId">The cluster ID, or an empty string for a standalone server.</param>
    /// <exception cref="StorageStartException">A server outside this cluster is using the database.</exception>
    internal static async Task<DatabaseServerLock> AcquireAsync(
        string connectionString, string clusterId, ILogger logger, TimeProvider time, CancellationToken cancellationToken)
    {
        var serverLock = new DatabaseServerLock(connectionString, clusterId, logger, time);
        var started = time.GetTimestamp();
        while (!await serverLock.TryAcquireAsync(cancellationToken))
        {
            if (time.GetElapsedTime(started) > AcquireTimeout)
                throw new StorageStartException(
                    "database_in_use",
                    $"Another Cavra server is using this database ({DatabaseLocationFormatter.FormatLocation(connectionString)}) and is not in the same cluster. Stop it, "
                        + "give this server its own database (CAVRA_DATABASE), or form one cluster by setting the same CAVRA_CLUSTER__MEMBERSHIP "
                        + "and CAVRA_CLUSTER__ID on both.");
            await Task.Delay(RetryInterval, time, cancellationToken);
        }
        serverLock._monitorTask = serverLock.MaintainLockAsync(serverLock._stopSource.Token);
        return serverLock;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _monitorTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connection is not null) await _connection.DisposeAsync();
        _stopSource.Dispose();
    }

    private async Task<bool> TryAcquireAsync(CancellationToken cancellationToken)
    {
        var connection = await DatabaseStartupChecker.OpenUnpooledAsync(_connectionString, cancellationToken);
        try
        {
            if (await TryLockConnectionAsync(connection, cancellationToken))
            {
                _connection = connection;
                return true;
            }
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
        await connection.DisposeAsync();
        return false;
    }

    private async Task<bool> TryLockConnectionAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var lockCommand = new NpgsqlCommand(
            $"SELECT pg_try_advisory_lock{(_clusterId.Length == 0 ? "" : "_shared")}({AdvisoryLockKey})", connection);
        if (await lockCommand.ExecuteScalarAsync(cancellationToken) is not true) return false;
        if (_clusterId.Length == 0) return true;

        // Take this cluster's lock before checking for others, so that two clusters starting at the same time cannot miss each other.
        var clusterKey = BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(_clusterId)));
        await using var joinCommand = new NpgsqlCommand($"SELECT pg_try_advisory_lock_shared({ClusterLockClassId}, {clusterKey})", connection);
        await joinCommand.ExecuteScalarAsync(cancellationToken);
        await using var otherClusters = new NpgsqlCommand(
            $"""
            SELECT EXISTS (
                SELECT FROM pg_locks
                WHERE locktype = 'advisory' AND objsubid = 2 AND classid = {ClusterLockClassId} AND objid <> {(uint)clusterKey}
                    AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
            """, connection);
        return await otherClusters.ExecuteScalarAsync(cancellationToken) is false;
    }

    // PostgreSQL drops the lock when it restarts. Reacquire it promptly so that a second Cavra server is still kept out.
    private async Task MaintainLockAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(CheckInterval, _time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                await using var ping = new NpgsqlCommand("SELECT 1", _connection);
                if (_connection is not null) await ping.ExecuteScalarAsync(cancellationToken);
                else if (!await TryAcquireAsync(cancellationToken))
                    _logger.LogDatabaseTakenOver(DatabaseLocationFormatter.FormatLocation(_connectionString));
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                if (_connection is not null) await _connection.DisposeAsync();
                _connection = null;
            }
        }
    }
}
