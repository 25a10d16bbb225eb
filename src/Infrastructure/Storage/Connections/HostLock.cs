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
internal sealed class HostLock : IAsyncDisposable
{
    // An arbitrary key that must differ from the advisory lock keys for migrations and large indexes.
    private const long AdvisoryLock = 0x43_41_56_52_41_02;

    // The first key of the two-key advisory lock. The second key is a hash of the cluster ID.
    private const int ClusterLocks = 0x43_41_56_52;

    // A server that is being replaced may still be closing its connections.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _stop = new();
    private readonly string _connectionString;
    private readonly string _cluster;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private NpgsqlConnection? _connection;
    private Task _watch = Task.CompletedTask;

    private HostLock(string connectionString, string cluster, ILogger logger, TimeProvider time) =>
        (_connectionString, _cluster, _logger, _time) = (connectionString, cluster, logger, time);

    /// <summary>Acquires the lock and keeps it until the returned object is disposed.</summary>
    /// <param name="cluster">The cluster ID, or an empty string for a standalone server.</param>
    /// <exception cref="StorageStartException">A server outside this cluster is using the database.</exception>
    internal static async Task<HostLock> TakeAsync(
        string connectionString, string cluster, ILogger logger, TimeProvider time, CancellationToken cancellationToken)
    {
        var held = new HostLock(connectionString, cluster, logger, time);
        var started = time.GetTimestamp();
        while (!await held.TryTakeAsync(cancellationToken))
        {
            if (time.GetElapsedTime(started) > Patience)
                throw new StorageStartException(
                    "database_in_use",
                    $"Another Cavra server is using this database ({DatabasePlace.Of(connectionString)}) and is not in the same cluster. Stop it, "
                        + "give this server its own database (CAVRA_DATABASE), or form one cluster by setting the same CAVRA_CLUSTER__MEMBERSHIP "
                        + "and CAVRA_CLUSTER__ID on both.");
            await Task.Delay(RetryInterval, time, cancellationToken);
        }
        held._watch = held.KeepAsync(held._stop.Token);
        return held;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connection is not null) await _connection.DisposeAsync();
        _stop.Dispose();
    }

    private async Task<bool> TryTakeAsync(CancellationToken cancellationToken)
    {
        var connection = await DatabaseCheck.OpenAsync(_connectionString, cancellationToken);
        try
        {
            if (await IsMineAsync(connection, cancellationToken))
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

    private async Task<bool> IsMineAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var take = new NpgsqlCommand($"SELECT pg_try_advisory_lock{(_cluster.Length == 0 ? "" : "_shared")}({AdvisoryLock})", connection);
        if (await take.ExecuteScalarAsync(cancellationToken) is not true) return false;
        if (_cluster.Length == 0) return true;

        // Take this cluster's lock before checking for others, so that two clusters starting at the same time cannot miss each other.
        var number = BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(_cluster)));
        await using var join = new NpgsqlCommand($"SELECT pg_try_advisory_lock_shared({ClusterLocks}, {number})", connection);
        await join.ExecuteScalarAsync(cancellationToken);
        await using var others = new NpgsqlCommand(
            $"""
            SELECT EXISTS (
                SELECT FROM pg_locks
                WHERE locktype = 'advisory' AND objsubid = 2 AND classid = {ClusterLocks} AND objid <> {(uint)number}
                    AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
            """, connection);
        return await others.ExecuteScalarAsync(cancellationToken) is false;
    }

    // PostgreSQL drops the lock when it restarts. Reacquire it promptly so that a second Cavra server is still kept out.
    private async Task KeepAsync(CancellationToken cancellationToken)
    {
        using var tick = new PeriodicTimer(LookInterval, _time);
        while (await tick.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                await using var look = new NpgsqlCommand("SELECT 1", _connection);
                if (_connection is not null) await look.ExecuteScalarAsync(cancellationToken);
                else if (!await TryTakeAsync(cancellationToken)) _logger.DatabaseShared(DatabasePlace.Of(_connectionString));
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                if (_connection is not null) await _connection.DisposeAsync();
                _connection = null;
            }
        }
    }
}
