using Cavra.Actors.Identity;

namespace Cavra.Actors.Schedules;

/// <summary>Reads stored schedules. The results do not include upcoming run times.</summary>
public interface IScheduleReader
{
    /// <summary>Returns all of the tenant's schedules, ordered by name.</summary>
    Task<ImmutableArray<Schedule>> ListSchedulesAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Returns the schedule with this name, or null if the tenant has none.</summary>
    Task<Schedule?> FindByNameAsync(TenantId tenant, string name, CancellationToken cancellationToken);

    /// <summary>Returns the schedule's recent runs and skipped run times, newest first, or null if the schedule does not exist.</summary>
    Task<ImmutableArray<ScheduleRun>?> GetHistoryAsync(TenantId tenant, string name, CancellationToken cancellationToken);
}
