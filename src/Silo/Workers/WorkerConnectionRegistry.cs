using System.Collections.Concurrent;

namespace Cavra.Actors.Silo.Workers;

/// <summary>The Orleans client ids that belong to workers: those connected to this silo, and those that other silos have announced.</summary>
internal sealed class WorkerConnectionRegistry(TimeProvider time)
{
    // Much longer than the announcement interval and than any call that can still be in flight after its connection has closed.
    private static readonly TimeSpan IdLifetime = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<GrainId, WorkerConnection> _local = new();
    private readonly ConcurrentDictionary<GrainId, long> _announcedAt = new();

    public ImmutableArray<GrainId> LocalIds => [.. _local.Keys];

    /// <summary>Registers a worker's connection. Returns false if another connection already uses the client ID.</summary>
    public bool TryAdd(GrainId client, WorkerConnection connection) => _local.TryAdd(client, connection);

    public void Remove(GrainId client)
    {
        RecordWorkerIds([client]);
        _local.TryRemove(client, out _);
    }

    public WorkerConnection? FindConnection(GrainId client) => _local.GetValueOrDefault(client);

    public bool IsWorker(GrainId client) => _local.ContainsKey(client) || _announcedAt.ContainsKey(client);

    public void RecordWorkerIds(ImmutableArray<GrainId> clients)
    {
        foreach (var client in clients) _announcedAt[client] = time.GetTimestamp();
    }

    public void RemoveExpiredIds()
    {
        foreach (var entry in _announcedAt.Where(entry => time.GetElapsedTime(entry.Value) > IdLifetime)) _announcedAt.TryRemove(entry);
    }
}
