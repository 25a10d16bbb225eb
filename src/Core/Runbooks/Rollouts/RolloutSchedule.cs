using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Says which host comes next: never one twice, never more at once than the rollout allows, none after the failures that stop it, and none beyond the
/// canary hosts before all of these have succeeded. Immutable; results may come in any order.
/// </summary>
public sealed record RolloutSchedule
{
    private RolloutSchedule(ImmutableArray<string> hosts, Rollout rollout) => (Hosts, Rollout) = (hosts, rollout);

    /// <summary>All hosts, in the order in which they are begun.</summary>
    public ImmutableArray<string> Hosts { get; }

    /// <summary>The limits.</summary>
    public Rollout Rollout { get; }

    /// <summary>How many have begun: the first of <see cref="Hosts"/>.</summary>
    public int Begun { get; private init; }

    /// <summary>How many have ended.</summary>
    public int Ended { get; private init; }

    /// <summary>How many of these have failed.</summary>
    public int Failed { get; private init; }

    /// <summary>Nothing further begins.</summary>
    public bool IsStopped { get; private init; }

    /// <summary>Whether all is over: nothing runs and nothing further begins.</summary>
    public bool IsOver => Begun == Ended && (IsStopped || Begun == Hosts.Length);

    /// <summary>The schedule before its first host.</summary>
    public static RolloutSchedule Of(ImmutableArray<string> hosts, Rollout rollout) => new(hosts, rollout);

    /// <summary>Begins the next host, if one may begin now.</summary>
    public (RolloutSchedule After, string? Host) Next()
    {
        var isHeldByCanary = Begun >= Rollout.Canary && Ended < Math.Min(Rollout.Canary, Hosts.Length);
        return IsStopped || isHeldByCanary || Begun == Hosts.Length || Begun - Ended >= Rollout.AtOnce
            ? (this, null)
            : (this with { Begun = Begun + 1 }, Hosts[Begun]);
    }

    /// <summary>A host that had begun has ended.</summary>
    /// <param name="succeeded">Whether it did its work.</param>
    /// <param name="stops">Whether nothing further may begin, whatever the limits say.</param>
    public RolloutSchedule End(bool succeeded, bool stops = false)
    {
        if (Ended == Begun)
            throw new InvalidOperationException("Invalid rollout state: a host was reported as finished, but no host was running.");
        var failed = Failed + (succeeded ? 0 : 1);
        var isCanary = !succeeded && Ended < Rollout.Canary;
        return this with { Ended = Ended + 1, Failed = failed, IsStopped = IsStopped || stops || isCanary || failed >= Rollout.StopAfter };
    }

    /// <summary>Nothing further begins, because the step was stopped.</summary>
    public RolloutSchedule Stop() => this with { IsStopped = true };
}
