using Cavra.Actors.Changes;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Tracks one tenant's change readers on this server and the changes that were recently delivered to them.</summary>
internal sealed class TenantReaders(DateTimeOffset now)
{
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(2);
    private readonly DateTimeOffset _since = now;
    private readonly Lock _gate = new();
    private readonly HashSet<PendingChanges> _readers = [];
    private readonly Dictionary<(string Type, string? Id), DateTimeOffset> _told = [];

    /// <summary>The time up to which changes have been read from the database.</summary>
    public DateTimeOffset ComparedAt { get; set; } = now;

    /// <summary>Tracks the reconciliations that found undelivered changes.</summary>
    public MissedMessages Misses { get; } = new();

    /// <summary>
    /// Returns true if the stream should have delivered one of the stored changes by now but did not. Only items with no recent delivery
    /// count, because session output updates the session's row without publishing a change.
    /// </summary>
    public bool HasMissed(ImmutableArray<Change> stored, DateTimeOffset now)
    {
        lock (_gate)
        {
            return stored.Any(change => change.At > _since && change.At < now - DeliveryTimeout
                && !_told.ContainsKey((change.Type, change.Id)) && !_told.ContainsKey((change.Type, null)));
        }
    }

    public void Add(PendingChanges reader)
    {
        lock (_gate) _readers.Add(reader);
    }

    /// <summary>Removes a reader. Returns true if no readers remain.</summary>
    public bool RemoveLast(PendingChanges reader)
    {
        lock (_gate)
        {
            _readers.Remove(reader);
            return _readers.Count == 0;
        }
    }

    /// <summary>Sends the changes to all readers, skipping changes that were already delivered.</summary>
    public void Tell(ImmutableArray<Change> changes)
    {
        lock (_gate)
        {
            foreach (var change in changes)
            {
                if (_told.TryGetValue((change.Type, change.Id), out var at) && at >= change.At) continue;
                _told[(change.Type, change.Id)] = change.At;
                foreach (var reader in _readers) reader.Add(change);
            }
        }
    }

    /// <summary>Removes delivery records that are too old for reconciliation to encounter again.</summary>
    public void Forget(DateTimeOffset now)
    {
        lock (_gate)
        {
            foreach (var (thing, at) in _told)
            {
                if (at < now - Remembered) _told.Remove(thing);
            }
        }
    }
}
