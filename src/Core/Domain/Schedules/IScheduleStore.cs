using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Schedules for their grains; the row's version is the fence.</summary>
public interface IScheduleStore
{
    /// <summary>A schedule as it is stored; null when the tenant has none of this name.</summary>
    Task<StoredSchedule?> Load(TenantId tenant, string name);

    /// <summary>How many schedules a tenant has.</summary>
    Task<int> Count(TenantId tenant);

    /// <summary>Writes a schedule with audit and outbox in one transaction, if the stored version is still the one before (0: none).</summary>
    ValueTask<AppendOutcome> Save(StoredSchedule schedule, long before, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);

    /// <summary>Removes a schedule if its version is still the same.</summary>
    ValueTask<AppendOutcome> Remove(StoredSchedule schedule, AuditEntry audit);

    /// <summary>A run of a schedule that has not ended; null for none.</summary>
    Task<SessionId?> LiveRun(TenantId tenant, string name);

    /// <summary>The run that a schedule started under an idempotency key, however long ago; null for none.</summary>
    Task<SessionId?> RunOf(TenantId tenant, string name, string key);
}

/// <summary>A schedule with what only its grain needs.</summary>
/// <param name="Decided">Dates up to this one are decided.</param>
/// <param name="Starting">
/// The date whose run was begun to start: stored before the start, so that a host that dies in between neither forgets nor repeats the run.
/// </param>
/// <param name="Runs">Its history, newest first.</param>
/// <param name="RowVersion">
/// Rises with every write. A new schedule begins at its time of creation, so that no version of a removed one comes again.
/// </param>
public sealed record StoredSchedule(
    TenantId Tenant, Schedule Schedule, DateTimeOffset Decided, DateTimeOffset? Starting, ImmutableArray<ScheduleRun> Runs, long RowVersion)
{
    /// <summary>Most lines of the history.</summary>
    public const int MaxRuns = 50;

    /// <summary>The same with further lines of history, given oldest first.</summary>
    public StoredSchedule With(params IEnumerable<ScheduleRun> lines)
    {
        var runs = Runs;
        foreach (var line in lines) runs = runs.Insert(0, line);
        return this with { Runs = runs.Length > MaxRuns ? runs[..MaxRuns] : runs };
    }
}

/// <summary>Whether the person behind a schedule may still start runs.</summary>
public interface IScheduleOwners
{
    /// <summary>Why not, as the end of a sentence; null when nothing speaks against it.</summary>
    Task<string?> Objection(TenantId tenant, string owner);
}
