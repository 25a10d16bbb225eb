using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Records worker utilization once per minute. Samples are stored in the database so that they survive restarts.</summary>
public interface ICapacityHistoryStore
{
    /// <summary>How long samples are retained.</summary>
    static readonly TimeSpan Lifetime = TimeSpan.FromHours(25);

    /// <summary>
    /// Records the current worker utilization and deletes expired samples. If several servers record a sample in the same minute, the first
    /// one wins.
    /// </summary>
    Task RecordSampleAsync(DateTimeOffset now, CancellationToken cancellationToken);

    /// <summary>Returns the utilization history that the tenant is allowed to see.</summary>
    Task<CapacityHistory> GetHistoryAsync(TenantId tenant, DateTimeOffset since, CancellationToken cancellationToken);
}

/// <summary>The utilization history of a tenant's workers and each worker's most recent failure.</summary>
/// <param name="Since">The start of the history.</param>
/// <param name="Samples">One sample per five minutes, oldest first. Intervals that were not measured are omitted.</param>
/// <param name="Failures">The last failed assignment of each worker that had a failure in this period, ordered by worker.</param>
public sealed record CapacityHistory(DateTimeOffset Since, ImmutableArray<CapacitySample> Samples, ImmutableArray<AssignmentFailure> Failures);

/// <summary>The peak values in a five-minute interval.</summary>
/// <param name="At">The start of the interval.</param>
/// <param name="Slots">The total slots of the workers that were accepting work.</param>
/// <param name="Used">The slots in use. Runs that are waiting for a person do not use a slot.</param>
/// <param name="Queued">The number of queued runs.</param>
public sealed record CapacitySample(DateTimeOffset At, int Slots, int Used, int Queued);

/// <summary>A failed assignment of a run to a worker.</summary>
public sealed record AssignmentFailure(WorkerId WorkerId, SessionId SessionId, DateTimeOffset At, string Reason);
