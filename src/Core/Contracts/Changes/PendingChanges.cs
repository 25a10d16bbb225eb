namespace Cavra.Actors.Changes;

/// <summary>
/// Buffers change notifications, keeping one per resource. When the buffer overflows, all notifications of a type are merged into one
/// without an ID, so a slow reader cannot increase memory use.
/// </summary>
public sealed class PendingChanges
{
    /// <summary>The maximum number of notifications buffered before they are merged by type.</summary>
    public const int Most = 256;

    private readonly Lock _gate = new();
    private Dictionary<(string Type, string? Id), Change> _all = [];
    private TaskCompletionSource _some = NewSignal();

    /// <summary>A task that completes when the buffer contains at least one notification.</summary>
    public Task Some
    {
        get
        {
            lock (_gate) return _some.Task;
        }
    }

    public void Add(Change change)
    {
        lock (_gate)
        {
            if (_all.ContainsKey((change.Type, null))) change = change with { Id = null };
            if (!_all.TryGetValue((change.Type, change.Id), out var known) || known.At < change.At) _all[(change.Type, change.Id)] = change;
            if (_all.Count > Most) _all = Merged();
            _some.TrySetResult();
        }
    }

    /// <summary>Removes and returns all buffered notifications.</summary>
    public ImmutableArray<Change> Take()
    {
        lock (_gate)
        {
            if (_all.Count == 0) return [];
            ImmutableArray<Change> taken = [.. _all.Values];
            _all.Clear();
            _some = NewSignal();
            return taken;
        }
    }

    private Dictionary<(string Type, string? Id), Change> Merged() => _all.Values
        .GroupBy(c => c.Type)
        .ToDictionary(g => (g.Key, (string?)null), g => new Change(g.Key, null, g.Max(c => c.At)));

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
