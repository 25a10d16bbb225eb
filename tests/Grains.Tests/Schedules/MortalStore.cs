using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Wraps the real schedule store and simulates a process crash before or after a call. The interrupted call never completes.</summary>
internal sealed class MortalStore(IScheduleStore store) : IScheduleStore
{
    private int _left = -1;
    private TaskCompletionSource _died = new();

    /// <summary>Completes when the simulated crash occurs.</summary>
    public Task Died => _died.Task;

    /// <summary>The number of crash points passed since the last call to <see cref="DieAfter"/>.</summary>
    public int Survived { get; private set; }

    /// <summary>Schedules a crash after this many crash points have been passed.</summary>
    public void DieAfter(int moments) => (_left, Survived, _died) = (moments, 0, new(TaskCreationOptions.RunContinuationsAsynchronously));

    public Task<StoredSchedule?> LoadScheduleAsync(TenantId tenant, string name) => store.LoadScheduleAsync(tenant, name);

    public Task<int> CountSchedulesAsync(TenantId tenant) => store.CountSchedulesAsync(tenant);

    /// <summary>The notifications passed to the store for the outbox.</summary>
    public List<OutboxRow> Notices { get; } = [];

    public async ValueTask<AppendOutcome> SaveScheduleAsync(
        StoredSchedule schedule, long expectedVersion, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        Notices.AddRange(outbox);
        return await Mortal(() => store.SaveScheduleAsync(schedule, expectedVersion, audit, outbox).AsTask());
    }

    public ValueTask<AppendOutcome> DeleteScheduleAsync(StoredSchedule schedule, AuditEntry audit) => store.DeleteScheduleAsync(schedule, audit);

    public Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string name) => Mortal(() => store.FindActiveSessionAsync(tenant, name));

    public Task<SessionId?> FindSessionByIdempotencyKeyAsync(TenantId tenant, string name, string key) =>
        Mortal(() => store.FindSessionByIdempotencyKeyAsync(tenant, name, key));

    private async Task<T> Mortal<T>(Func<Task<T>> call)
    {
        await Live();
        var result = await call();
        await Live();
        return result;
    }

    private Task Live()
    {
        if (_left < 0) return Task.CompletedTask;
        if (_left-- > 0)
        {
            Survived++;
            return Task.CompletedTask;
        }

        _died.SetResult();
        return new TaskCompletionSource().Task;
    }
}
