using Cavra.Actors.Queries;

namespace Cavra.Actors.Simulation;

/// <summary>The simulated reminder table. It shares the simulated database, so it is unavailable during store outages.</summary>
internal sealed class SimulatedReminderStore(StoreFaultInjector storeFaults) : IReminderStore
{
    private readonly List<StoredReminder> _rows = [];
    private long _version;

    public Task<StoredReminder?> ReadRowAsync(GrainId grainId, string reminderName) =>
        ExecuteOrFailIfDownAsync(() => FindRowIndex(grainId, reminderName) is var index and >= 0 ? _rows[index] : null);

    public Task<IReadOnlyList<StoredReminder>> ReadRowsAsync(GrainId grainId) =>
        ExecuteOrFailIfDownAsync<IReadOnlyList<StoredReminder>>(() => [.. _rows.Where(r => r.GrainId == grainId)]);

    public Task<IReadOnlyList<StoredReminder>> ReadDueRowsAsync(DateTimeOffset until, int limit) =>
        ExecuteOrFailIfDownAsync<IReadOnlyList<StoredReminder>>(() => [.. _rows.Where(r => r.NextDue <= until).OrderBy(r => r.NextDue).Take(limit)]);

    public Task<string> UpsertRowAsync(StoredReminder entry) => ExecuteOrFailIfDownAsync(() =>
    {
        var etag = (++_version).ToString(CultureInfo.InvariantCulture);
        var index = FindRowIndex(entry.GrainId, entry.ReminderName);
        if (index < 0) _rows.Add(entry with { ETag = etag });
        else _rows[index] = entry with { ETag = etag };
        return etag;
    });

    public Task<bool> AdvanceRowAsync(GrainId grainId, string reminderName, string eTag, DateTimeOffset nextDue) => ExecuteOrFailIfDownAsync(() =>
    {
        var index = FindRowIndex(grainId, reminderName);
        if (index < 0 || _rows[index].ETag != eTag) return false;
        _rows[index] = _rows[index] with { NextDue = nextDue };
        return true;
    });

    public Task<bool> RemoveRowAsync(GrainId grainId, string reminderName, string eTag) => ExecuteOrFailIfDownAsync(() =>
    {
        var index = FindRowIndex(grainId, reminderName);
        if (index < 0 || _rows[index].ETag != eTag) return false;
        _rows.RemoveAt(index);
        return true;
    });

    public Action Capture() => SimulatedStandby.Capture(_rows);

    private int FindRowIndex(GrainId grain, string name) => _rows.FindIndex(r => r.GrainId == grain && r.ReminderName == name);

    private Task<T> ExecuteOrFailIfDownAsync<T>(Func<T> work)
    {
        storeFaults.RecordRequest();
        return storeFaults.IsDown ? Task.FromException<T>(new StoreUnavailableException()) : Task.FromResult(work());
    }
}
