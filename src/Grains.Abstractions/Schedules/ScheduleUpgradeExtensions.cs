using Cavra.Actors.Identity;

namespace Cavra.Actors.Schedules;

/// <summary>Calls a schedule grain that may be active on a silo of the previous release during a rolling upgrade.</summary>
public static class ScheduleUpgradeExtensions
{
    private const long NonexistentVersion = -1;

    /// <summary>
    /// Calls <see cref="ISchedule.CheckDueAsync"/> on any release. If the silo lacks that method, this sends an update for a nonexistent version
    /// instead, which makes the grain check the time and set its reminder before refusing the update.
    /// </summary>
    public static async Task CheckDueOnAnyReleaseAsync(this ISchedule schedule, TenantId tenant, string name)
    {
        try
        {
            await schedule.CheckDueAsync();
        }
        catch (TypeLoadException)
        {
            await schedule.SaveScheduleAsync(
                Actor.ForSystem(tenant), new() { Name = name, RunbookId = "", TicketId = "" }, NonexistentVersion, traceId: null);
        }
    }
}
