using Cavra.Actors.Assurance;

namespace Cavra.Actors.Grains.Assurance.Workers;

/// <summary>
/// Holds the state of <see cref="AuditWorkerGrain"/>. That grain's key is the bare tenant name, which is unsafe for grain storage and which existing
/// reminders use.
/// </summary>
[GrainType("auditschedule")]
internal sealed class AuditScheduleGrain([PersistentState("audit-schedule", AuditSchedule.StorageName)] IPersistentState<AuditScheduleState> state)
    : Grain, IAuditSchedule
{
    public Task<AuditSchedule?> GetAsync() => Task.FromResult(state.State.Schedule);

    public Task SetAsync(AuditSchedule schedule) => StoreScheduleAsync(schedule, state.WriteStateAsync);

    public Task ClearAsync() => state.RecordExists ? StoreScheduleAsync(null, state.ClearStateAsync) : Task.CompletedTask;

    private async Task StoreScheduleAsync(AuditSchedule? schedule, Func<Task> write)
    {
        try
        {
            state.State.Schedule = schedule;
            await write();
        }
        catch
        {
            // The outcome is unknown. The next activation reads the row again.
            DeactivateOnIdle();
            throw;
        }
    }
}

[GenerateSerializer, Alias("cavra.audit-schedule-state")]
internal sealed class AuditScheduleState
{
    [Id(0)]
    public AuditSchedule? Schedule { get; set; }
}
