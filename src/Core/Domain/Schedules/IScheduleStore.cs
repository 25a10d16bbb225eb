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
    Task<StoredSchedule?> LoadScheduleAsync(TenantId tenant, string name);

    Task<int> CountSchedulesAsync(TenantId tenant);

    /// <summary>
    /// Saves a schedule with its audit and outbox rows in one transaction, if the stored version equals <paramref name="expectedVersion"/> (0 means
    /// no stored row).
    /// </summary>
    ValueTask<AppendOutcome> SaveScheduleAsync(
        StoredSchedule schedule, long expectedVersion, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);

    /// <summary>Deletes a schedule if its stored version is unchanged.</summary>
    ValueTask<AppendOutcome> DeleteScheduleAsync(StoredSchedule schedule, AuditEntry audit, params IReadOnlyList<OutboxRow> outbox);

    /// <summary>Returns an active session of the schedule, or null if there is none.</summary>
    Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string name);

    /// <summary>Returns the session that the schedule started with this idempotency key, regardless of age, or null if there is none.</summary>
    Task<SessionId?> FindSessionByIdempotencyKeyAsync(TenantId tenant, string name, string key);
}

/// <summary>A schedule together with its grain's internal state.</summary>
/// <param name="ProcessedThrough">Occurrences up to and including this time have been processed.</param>
/// <param name="StartingOccurrence">
/// The occurrence whose session is being started. It is saved before the start, so that a server crash neither loses nor duplicates the
/// session.
/// </param>
/// <param name="History">The history, newest first.</param>
/// <param name="RowVersion">
/// Increases on every write. A new schedule starts at its creation timestamp, so it never reuses a deleted schedule's version.
/// </param>
public sealed record StoredSchedule(
    TenantId Tenant, Schedule Schedule, DateTimeOffset ProcessedThrough, DateTimeOffset? StartingOccurrence, ImmutableArray<ScheduleRun> History,
    long RowVersion)
{
    public const int MaxHistoryEntries = 50;

    /// <summary>
    /// How far the schedule had come before the last large correction of the clock. Occurrences up to this time can start a second time.
    /// </summary>
    public DateTimeOffset? RepeatThrough { get; init; }

    /// <summary>Returns a copy with the entries added to the history. Pass the entries oldest first.</summary>
    public StoredSchedule WithHistoryEntries(params IEnumerable<ScheduleRun> entries)
    {
        var history = History;
        foreach (var entry in entries) history = history.Insert(0, entry);
        return this with { History = history.Length > MaxHistoryEntries ? history[..MaxHistoryEntries] : history };
    }
}

/// <summary>Checks whether a schedule's owner is still allowed to start sessions.</summary>
public interface IScheduleOwnerValidator
{
    /// <summary>Returns a sentence fragment that explains why the owner cannot start sessions, or null if the owner can.</summary>
    Task<string?> GetDenialReasonAsync(TenantId tenant, string owner);
}
