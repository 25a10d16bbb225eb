using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Wraps the real schedule store and simulates a process crash before or after a call. The interrupted call never completes.</summary>
internal sealed class CrashingScheduleStore(IScheduleStore store) : IScheduleStore
{
    private int _pointsUntilCrash = -1;
    private TaskCompletionSource _crashed = new();

    /// <summary>Completes when the simulated crash occurs.</summary>
    public Task Crashed => _crashed.Task;

    /// <summary>The number of crash points passed since the last call to <see cref="ScheduleCrashAfter"/>.</summary>
    public int CrashPointsPassed { get; private set; }

    /// <summary>Schedules a crash after this many crash points have been passed.</summary>
    public void ScheduleCrashAfter(int crashPoints) =>
        (_pointsUntilCrash, CrashPointsPassed, _crashed) = (crashPoints, 0, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public Task<StoredSchedule?> LoadScheduleAsync(TenantId tenant, string name) => store.LoadScheduleAsync(tenant, name);

    public Task<int> CountSchedulesAsync(TenantId tenant) => store.CountSchedulesAsync(tenant);

    /// <summary>The notifications passed to the store for the outbox.</summary>
    public List<OutboxRow> Notifications { get; } = [];

    public async ValueTask<AppendOutcome> SaveScheduleAsync(
        StoredSchedule schedule, long expectedVersion, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        Notifications.AddRange(outbox);
        return await CallWithCrashPointsAsync(() => store.SaveScheduleAsync(schedule, expectedVersion, audit, outbox).AsTask());
    }

    public ValueTask<AppendOutcome> DeleteScheduleAsync(StoredSchedule schedule, AuditEntry audit, params IReadOnlyList<OutboxRow> outbox)
    {
        Notifications.AddRange(outbox);
        return store.DeleteScheduleAsync(schedule, audit, outbox);
    }

    public Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string name) =>
        CallWithCrashPointsAsync(() => store.FindActiveSessionAsync(tenant, name));

    public Task<SessionId?> FindSessionByIdempotencyKeyAsync(TenantId tenant, string name, string key) =>
        CallWithCrashPointsAsync(() => store.FindSessionByIdempotencyKeyAsync(tenant, name, key));

    private async Task<T> CallWithCrashPointsAsync<T>(Func<Task<T>> call)
    {
        await PassCrashPointAsync();
        var result = await call();
        await PassCrashPointAsync();
        return result;
    }

    private Task PassCrashPointAsync()
    {
        if (_pointsUntilCrash < 0) return Task.CompletedTask;
        if (_pointsUntilCrash-- > 0)
        {
            CrashPointsPassed++;
            return Task.CompletedTask;
        }

        _crashed.SetResult();
        return new TaskCompletionSource().Task;
    }
}
