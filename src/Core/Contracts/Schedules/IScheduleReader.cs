using Cavra.Actors.Identity;

namespace Cavra.Actors.Schedules;

/// <summary>Schedules for readers, without their next dates.</summary>
public interface IScheduleReader
{
    /// <summary>All schedules of a tenant, by name.</summary>
    Task<ImmutableArray<Schedule>> List(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>A schedule; null when the tenant has none of this name.</summary>
    Task<Schedule?> Find(TenantId tenant, string name, CancellationToken cancellationToken);

    /// <summary>A schedule's last runs and held back dates, newest first; null when there is no such schedule.</summary>
    Task<ImmutableArray<ScheduleRun>?> Runs(TenantId tenant, string name, CancellationToken cancellationToken);
}
