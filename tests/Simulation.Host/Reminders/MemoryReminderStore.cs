using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>An in-memory reminder store that survives silo restarts.</summary>
public sealed class MemoryReminderStore : IReminderStore
{
    private readonly ConcurrentDictionary<(GrainId, string), StoredReminder> _rows = new();
    private long _version;

    public int Count => _rows.Count;

    /// <summary>Called after a reminder is written, before the write returns to the silo.</summary>
    public Action? OnWritten { get; set; }

    public Task<StoredReminder?> ReadRowAsync(GrainId grainId, string reminderName) =>
        Task.FromResult(_rows.GetValueOrDefault((grainId, reminderName)));

    public Task<IReadOnlyList<StoredReminder>> ReadRowsAsync(GrainId grainId) =>
        Task.FromResult<IReadOnlyList<StoredReminder>>([.. _rows.Values.Where(r => r.GrainId == grainId)]);

    public Task<IReadOnlyList<StoredReminder>> ReadDueRowsAsync(DateTimeOffset until, int limit) =>
        Task.FromResult<IReadOnlyList<StoredReminder>>([.. _rows.Values.Where(r => r.NextDue <= until).OrderBy(r => r.NextDue).Take(limit)]);

    public Task<string> UpsertRowAsync(StoredReminder entry)
    {
        var etag = Interlocked.Increment(ref _version).ToString(CultureInfo.InvariantCulture);
        _rows[(entry.GrainId, entry.ReminderName)] = entry with { ETag = etag };
        OnWritten?.Invoke();
        return Task.FromResult(etag);
    }

    public Task<bool> AdvanceRowAsync(GrainId grainId, string reminderName, string eTag, DateTimeOffset nextDue) =>
        Task.FromResult(
            _rows.TryGetValue((grainId, reminderName), out var row)
                && row.ETag == eTag
                && _rows.TryUpdate((grainId, reminderName), row with { NextDue = nextDue }, row)
        );

    public Task<bool> RemoveRowAsync(GrainId grainId, string reminderName, string eTag) => Task.FromResult(
        _rows.TryGetValue((grainId, reminderName), out var row) && row.ETag == eTag && _rows.TryRemove((grainId, reminderName), out _));
}
