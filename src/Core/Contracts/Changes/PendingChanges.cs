namespace Cavra.Actors.Changes;

/// <summary>
/// Hints that wait to be passed on, each thing once. When too many wait, those of one type become one hint without an id, so a slow reader costs no
/// memory.
/// </summary>
public sealed class PendingChanges
{
    /// <summary>Hints that wait one by one.</summary>
    public const int Most = 256;

    private readonly Lock _gate = new();
    private Dictionary<(string Type, string? Id), Change> _all = [];
    private TaskCompletionSource _some = NewSignal();

    /// <summary>Completes when a hint waits.</summary>
    public Task Some
    {
        get
        {
            lock (_gate) return _some.Task;
        }
    }

    /// <summary>Adds a hint.</summary>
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

    /// <summary>Takes all that wait.</summary>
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
