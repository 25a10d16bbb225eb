using Cavra.Actors.Identity;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Schedules;

/// <summary>A schedule, keyed by <see cref="ScheduleGrainKey"/>. It starts sessions automatically, at most once for each scheduled time.</summary>
[Alias("cavra.ISchedule"), Version(3)]
public interface ISchedule : IGrainWithStringKey
{
    /// <summary>Creates or replaces the schedule. The caller must already have validated the runbook and its inputs.</summary>
    /// <param name="version">The expected version: 0 for a new schedule, or null for any version.</param>
    [Alias("Put")]
    Task<ScheduleReply> SaveScheduleAsync(Actor actor, Schedule schedule, long? version, string? traceId);

    /// <summary>Deletes the schedule and its history. Sessions that it started continue.</summary>
    /// <param name="version">The expected version, or null for any version.</param>
    [Alias("Remove")]
    Task<ScheduleReply> DeleteScheduleAsync(Actor actor, string? traceId, long? version = null);

    /// <summary>Starts a session immediately on behalf of the caller, even if the schedule is paused or in its quiet hours.</summary>
    /// <param name="key">The idempotency key. A second call with the same key returns the first session.</param>
    [Alias("Run")]
    Task<ScheduleReply> RunNowAsync(Actor actor, string key, string? traceId);

    /// <summary>Stops starting sessions until the schedule is resumed.</summary>
    [Alias("Pause")]
    Task<ScheduleReply> PauseAsync(Actor actor, string reason, string? traceId, long? version = null);

    /// <summary>Resumes the schedule from its next run time.</summary>
    [Alias("Resume")]
    Task<ScheduleReply> ResumeAsync(Actor actor, string? traceId, long? version = null);

    /// <summary>Checks whether a run is due and resets the reminder.</summary>
    [Alias("Wake")]
    Task CheckDueAsync();
}

/// <summary>Formats and parses the keys of schedule grains.</summary>
public static class ScheduleGrainKey
{
    /// <summary>Returns the key <c>tenant/name</c>. Schedule names never contain a slash.</summary>
    public static string Create(TenantId tenant, string name) => $"{tenant.Value}/{name}";

    public static (TenantId Tenant, string Name) Parse(string key)
    {
        var slash = key.LastIndexOf('/');
        return (new TenantId(key[..slash]), key[(slash + 1)..]);
    }
}
