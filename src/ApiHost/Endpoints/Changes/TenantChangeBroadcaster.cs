using Cavra.Actors.Changes;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Tracks one tenant's change readers on this server and the changes that were recently delivered to them.</summary>
internal sealed class TenantChangeBroadcaster(DateTimeOffset now)
{
    private static readonly TimeSpan DeliveryRecordLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(2);
    private readonly DateTimeOffset _createdAt = now;
    private readonly Lock _lock = new();
    private readonly HashSet<PendingChangeBuffer> _readers = [];
    private readonly Dictionary<(string Type, string? Id), DateTimeOffset> _delivered = [];

    /// <summary>The time up to which changes have been read from the database.</summary>
    public DateTimeOffset LastReconciledAt { get; set; } = now;

    /// <summary>Tracks the reconciliations that found undelivered changes.</summary>
    public MissedMessageTracker Misses { get; } = new();

    /// <summary>
    /// Returns true if the stream should have delivered one of the stored changes by now but did not. Only items with no recent delivery
    /// count, because session output updates the session's row without publishing a change.
    /// </summary>
    public bool HasMissedChanges(ImmutableArray<Change> storedChanges, DateTimeOffset now)
    {
        lock (_lock)
        {
            return storedChanges.Any(change => change.At > _createdAt && change.At < now - DeliveryTimeout
                && !_delivered.ContainsKey((change.Type, change.Id)) && !_delivered.ContainsKey((change.Type, null)));
        }
    }

    public void AddReader(PendingChangeBuffer reader)
    {
        lock (_lock) _readers.Add(reader);
    }

    /// <summary>Removes a reader. Returns true if no readers remain.</summary>
    public bool RemoveReaderAndCheckEmpty(PendingChangeBuffer reader)
    {
        lock (_lock)
        {
            _readers.Remove(reader);
            return _readers.Count == 0;
        }
    }

    /// <summary>Sends the changes to all readers, skipping changes that were already delivered.</summary>
    public void BroadcastChanges(ImmutableArray<Change> changes)
    {
        lock (_lock)
        {
            foreach (var change in changes)
            {
                if (_delivered.TryGetValue((change.Type, change.Id), out var lastChangedAt) && lastChangedAt >= change.At)
                    continue;
                _delivered[(change.Type, change.Id)] = change.At;
                foreach (var reader in _readers) reader.Add(change);
            }
        }
    }

    /// <summary>Removes delivery records that are too old for reconciliation to encounter again.</summary>
    public void PruneDeliveryRecords(DateTimeOffset now)
    {
        lock (_lock)
        {
            foreach (var (key, changedAt) in _delivered)
            {
                if (changedAt < now - DeliveryRecordLifetime) _delivered.Remove(key);
            }
        }
    }
}
