namespace Cavra.Actors.Changes;

/// <summary>
/// Buffers change notifications, keeping one per resource. When the buffer overflows, all notifications of a type are merged into one
/// without an ID, so a slow reader cannot increase memory use.
/// </summary>
public sealed class PendingChangeBuffer
{
    /// <summary>The maximum number of notifications buffered before they are merged by type.</summary>
    public const int MaxPendingChanges = 256;

    private readonly Lock _lock = new();
    private Dictionary<(string Type, string? Id), Change> _pending = [];
    private TaskCompletionSource _available = CreateSignal();

    /// <summary>A task that completes when the buffer contains at least one notification.</summary>
    public Task WhenAvailable
    {
        get
        {
            lock (_lock) return _available.Task;
        }
    }

    public void Add(Change change)
    {
        lock (_lock)
        {
            if (_pending.ContainsKey((change.Type, null))) change = change with { Id = null };
            if (!_pending.TryGetValue((change.Type, change.Id), out var existing) || existing.At < change.At)
                _pending[(change.Type, change.Id)] = change;
            if (_pending.Count > MaxPendingChanges) _pending = MergeByType();
            _available.TrySetResult();
        }
    }

    /// <summary>Removes and returns all buffered notifications.</summary>
    public ImmutableArray<Change> DequeueAll()
    {
        lock (_lock)
        {
            if (_pending.Count == 0) return [];
            ImmutableArray<Change> changes = [.. _pending.Values];
            _pending.Clear();
            _available = CreateSignal();
            return changes;
        }
    }

    private Dictionary<(string Type, string? Id), Change> MergeByType() => _pending.Values
        .GroupBy(c => c.Type)
        .ToDictionary(g => (g.Key, (string?)null), g => new Change(g.Key, null, g.Max(c => c.At)));

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
