using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Decides which host starts next in a rollout. Each host starts at most once, within the concurrency limit. No host starts after the
/// failure limit is reached, and the canary hosts must all succeed before any other starts. Immutable; results may arrive in any order.
/// </summary>
public sealed record RolloutSchedule
{
    private RolloutSchedule(ImmutableArray<string> hosts, Rollout rollout) => (Hosts, Rollout) = (hosts, rollout);

    /// <summary>All hosts, in start order.</summary>
    public ImmutableArray<string> Hosts { get; }

    public Rollout Rollout { get; }

    /// <summary>The number of hosts that have started. They are the first entries of <see cref="Hosts"/>.</summary>
    public int StartedCount { get; private init; }

    public int FinishedCount { get; private init; }

    public int FailedCount { get; private init; }

    /// <summary>Whether the rollout was stopped, so that no more hosts start.</summary>
    public bool IsStopped { get; private init; }

    /// <summary>Whether no host is running and no more hosts will start.</summary>
    public bool IsComplete => StartedCount == FinishedCount && (IsStopped || StartedCount == Hosts.Length);

    /// <summary>Creates a schedule in which no host has started.</summary>
    public static RolloutSchedule Create(ImmutableArray<string> hosts, Rollout rollout) => new(hosts, rollout);

    /// <summary>Returns the hosts that start together if each batch finishes before the next one starts.</summary>
    public ImmutableArray<ImmutableArray<string>> GetWaves() =>
    [
        .. Hosts.Take(Rollout.Canary).Chunk(Rollout.AtOnce).Concat(Hosts.Skip(Rollout.Canary).Chunk(Rollout.AtOnce))
            .Select(wave => wave.ToImmutableArray()),
    ];

    /// <summary>Returns the updated schedule and the next host to start. The host is null if none can start now.</summary>
    public (RolloutSchedule After, string? Host) StartNextHost()
    {
        var isHeldByCanary = StartedCount >= Rollout.Canary && FinishedCount < Math.Min(Rollout.Canary, Hosts.Length);
        return IsStopped || isHeldByCanary || StartedCount == Hosts.Length || StartedCount - FinishedCount >= Rollout.AtOnce
            ? (this, null)
            : (this with { StartedCount = StartedCount + 1 }, Hosts[StartedCount]);
    }

    /// <summary>Returns the schedule after a started host finishes.</summary>
    /// <param name="stopRollout">Whether to stop the rollout regardless of the failure limit.</param>
    public RolloutSchedule RecordHostResult(bool succeeded, bool stopRollout = false)
    {
        if (FinishedCount == StartedCount)
            throw new InvalidOperationException("Invalid rollout state: a host was reported as finished, but no host was running.");
        var failed = FailedCount + (succeeded ? 0 : 1);
        var isCanaryFailure = !succeeded && FinishedCount < Rollout.Canary;
        return this with
        {
            FinishedCount = FinishedCount + 1,
            FailedCount = failed,
            IsStopped = IsStopped || stopRollout || isCanaryFailure || failed >= Rollout.StopAfter
        };
    }

    /// <summary>Returns a schedule that starts no more hosts. Used when the step is stopped.</summary>
    public RolloutSchedule StopRollout() => this with { IsStopped = true };
}
