using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>How busy the workers were, minute by minute. Kept in the database, so that it outlives restarts.</summary>
public interface ICapacityHistory
{
    /// <summary>How long samples are kept.</summary>
    static readonly TimeSpan Lifetime = TimeSpan.FromHours(25);

    /// <summary>Notes how busy the workers are now and removes old samples. Of several hosts the first one in a minute counts.</summary>
    Task Sample(DateTimeOffset now, CancellationToken cancellationToken);

    /// <summary>What a tenant may see of it.</summary>
    Task<CapacityHistory> Read(TenantId tenant, DateTimeOffset since, CancellationToken cancellationToken);
}

/// <summary>How busy a tenant's workers were, and what went wrong on each last.</summary>
/// <param name="Since">Begin of the history.</param>
/// <param name="Samples">Five minutes each, oldest first; missing ones were not measured.</param>
/// <param name="Failures">The last failed assignment of each worker that had one since, by worker.</param>
public sealed record CapacityHistory(DateTimeOffset Since, ImmutableArray<CapacitySample> Samples, ImmutableArray<AssignmentFailure> Failures);

/// <summary>The highest numbers of five minutes.</summary>
/// <param name="At">When they began.</param>
/// <param name="Slots">Slots of the workers that took work.</param>
/// <param name="Used">Slots in use; sessions that wait for a person use none.</param>
/// <param name="Queued">Sessions in the queue.</param>
public sealed record CapacitySample(DateTimeOffset At, int Slots, int Used, int Queued);

/// <summary>An assignment that failed.</summary>
public sealed record AssignmentFailure(WorkerId WorkerId, SessionId SessionId, DateTimeOffset At, string Reason);
