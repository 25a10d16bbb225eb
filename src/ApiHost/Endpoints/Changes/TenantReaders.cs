using Cavra.Actors.Changes;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Who reads one tenant's changes here, and what they were told lately.</summary>
internal sealed class TenantReaders(DateTimeOffset now)
{
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(2);
    private readonly DateTimeOffset _since = now;
    private readonly Lock _gate = new();
    private readonly HashSet<PendingChanges> _readers = [];
    private readonly Dictionary<(string Type, string? Id), DateTimeOffset> _told = [];

    /// <summary>Up to when the database was read.</summary>
    public DateTimeOffset ComparedAt { get; set; } = now;

    /// <summary>Counts the comparisons that found undelivered changes.</summary>
    public MissedMessages Misses { get; } = new();

    /// <summary>
    /// Whether the stream should have delivered one of these stored changes by now. Only unknown items count: a run's output updates its row without
    /// publishing a change.
    /// </summary>
    public bool HasMissed(ImmutableArray<Change> stored, DateTimeOffset now)
    {
        lock (_gate)
        {
            return stored.Any(change => change.At > _since && change.At < now - DeliveryTimeout
                && !_told.ContainsKey((change.Type, change.Id)) && !_told.ContainsKey((change.Type, null)));
        }
    }

    /// <summary>Adds a reader.</summary>
    public void Add(PendingChanges reader)
    {
        lock (_gate) _readers.Add(reader);
    }

    /// <summary>Removes a reader; false when others are left.</summary>
    public bool RemoveLast(PendingChanges reader)
    {
        lock (_gate)
        {
            _readers.Remove(reader);
            return _readers.Count == 0;
        }
    }

    /// <summary>Tells all readers what they have not been told.</summary>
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

    /// <summary>Forgets what no comparison can find any more.</summary>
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
