using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Stores schedules for their grains. A row version fences out stale writers.</summary>
public interface IScheduleStore
{
    /// <summary>Returns the stored schedule, or null if the tenant has none with this name.</summary>
    Task<StoredSchedule?> Load(TenantId tenant, string name);

    Task<int> Count(TenantId tenant);

    /// <summary>
    /// Saves a schedule with its audit and outbox rows in one transaction, if the stored version equals <paramref name="before"/> (0 means
    /// no stored row).
    /// </summary>
    ValueTask<AppendOutcome> Save(StoredSchedule schedule, long before, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);

    /// <summary>Deletes a schedule if its stored version is unchanged.</summary>
    ValueTask<AppendOutcome> Remove(StoredSchedule schedule, AuditEntry audit);

    /// <summary>Returns an active session of the schedule, or null if there is none.</summary>
    Task<SessionId?> LiveRun(TenantId tenant, string name);

    /// <summary>Returns the session that the schedule started with this idempotency key, regardless of age, or null if there is none.</summary>
    Task<SessionId?> RunOf(TenantId tenant, string name, string key);
}

/// <summary>A schedule together with its grain's internal state.</summary>
/// <param name="Decided">Occurrences up to and including this time have been processed.</param>
/// <param name="Starting">
/// The occurrence whose session is being started. It is saved before the start, so that a server crash neither loses nor duplicates the
/// session.
/// </param>
/// <param name="Runs">The history, newest first.</param>
/// <param name="RowVersion">
/// Increases on every write. A new schedule starts at its creation timestamp, so it never reuses a deleted schedule's version.
/// </param>
public sealed record StoredSchedule(
    TenantId Tenant, Schedule Schedule, DateTimeOffset Decided, DateTimeOffset? Starting, ImmutableArray<ScheduleRun> Runs, long RowVersion)
{
    public const int MaxRuns = 50;

    /// <summary>Returns a copy with the entries added to the history. Pass the entries oldest first.</summary>
    public StoredSchedule With(params IEnumerable<ScheduleRun> lines)
    {
        var runs = Runs;
        foreach (var line in lines) runs = runs.Insert(0, line);
        return this with { Runs = runs.Length > MaxRuns ? runs[..MaxRuns] : runs };
    }
}

/// <summary>Checks whether a schedule's owner is still allowed to start sessions.</summary>
public interface IScheduleOwners
{
    /// <summary>Returns a sentence fragment that explains why the owner cannot start sessions, or null if the owner can.</summary>
    Task<string?> Objection(TenantId tenant, string owner);
}
