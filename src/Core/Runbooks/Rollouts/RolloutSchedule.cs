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
    public int Begun { get; private init; }

    public int Ended { get; private init; }

    public int Failed { get; private init; }

    /// <summary>Whether the rollout was stopped, so that no more hosts start.</summary>
    public bool IsStopped { get; private init; }

    /// <summary>Whether no host is running and no more hosts will start.</summary>
    public bool IsOver => Begun == Ended && (IsStopped || Begun == Hosts.Length);

    /// <summary>Creates a schedule in which no host has started.</summary>
    public static RolloutSchedule Of(ImmutableArray<string> hosts, Rollout rollout) => new(hosts, rollout);

    /// <summary>Returns the updated schedule and the next host to start. The host is null if none can start now.</summary>
    public (RolloutSchedule After, string? Host) Next()
    {
        var isHeldByCanary = Begun >= Rollout.Canary && Ended < Math.Min(Rollout.Canary, Hosts.Length);
        return IsStopped || isHeldByCanary || Begun == Hosts.Length || Begun - Ended >= Rollout.AtOnce
            ? (this, null)
            : (this with { Begun = Begun + 1 }, Hosts[Begun]);
    }

    /// <summary>Returns the schedule after a started host finishes.</summary>
    /// <param name="stops">Whether to stop the rollout regardless of the failure limit.</param>
    public RolloutSchedule End(bool succeeded, bool stops = false)
    {
        if (Ended == Begun)
            throw new InvalidOperationException("Invalid rollout state: a host was reported as finished, but no host was running.");
        var failed = Failed + (succeeded ? 0 : 1);
        var isCanary = !succeeded && Ended < Rollout.Canary;
        return this with { Ended = Ended + 1, Failed = failed, IsStopped = IsStopped || stops || isCanary || failed >= Rollout.StopAfter };
    }

    /// <summary>Returns a schedule that starts no more hosts. Used when the step is stopped.</summary>
    public RolloutSchedule Stop() => this with { IsStopped = true };
}
