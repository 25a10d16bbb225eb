using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The true state of the simulated cluster, such as how long each component has been healthy. Checkers use it in addition to the stored
/// data.
/// </summary>
internal sealed class ClusterGroundTruth
{
    /// <summary>The maximum clock slew rate that docs/adr/0010 guarantees.</summary>
    private const double MaxSlewRate = 0.01;
    private long _currentSecond;
    private int _requestCount;

    public bool IsServerUp { get; set; }

    public DateTimeOffset ServerUpSince { get; set; }

    public int ServerStartCount { get; set; }

    /// <summary>When the last split brain ended. The maximum value while two servers are still running.</summary>
    public DateTimeOffset SplitUntil { get; set; }

    /// <summary>When the wall clock was first stepped, or null if it never was.</summary>
    public DateTimeOffset? ClockWrongSince { get; set; }

    /// <summary>When the most recent store outage ended or will end.</summary>
    public DateTimeOffset StoreHealthySince { get; private set; }

    /// <summary>The number of attempts to create a session. Each attempt has an activation that may query the store once a second.</summary>
    public int CreateAttempts { get; set; }

    /// <summary>When the database last lost commits, or null if it never has.</summary>
    public DateTimeOffset? CommitsLostAt { get; private set; }

    /// <summary>The last committed version of each approval that a failover then lost.</summary>
    public List<Approval> LostApprovals { get; } = [];

    /// <summary>The event of every command that was ever committed, including those that the database has lost since.</summary>
    public Dictionary<RunKey, PolicyDecided> Dispatches { get; } = [];

    public DateTimeOffset FaultFreeSince { get; set; }

    public Dictionary<string, SimulatedWorker> Workers { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns whether two servers are running or recently were. Each server then acts on its own state, and only stored data is reliable.
    /// </summary>
    public bool IsSplitBrain(DateTimeOffset now) => SplitUntil > now - TimeSpan.FromSeconds(90) - GetClockTolerance(now);

    /// <summary>
    /// Returns whether a worker may currently be assigned more sessions than it has slots. A reservation expires after 30 s. If a session's
    /// commit got no response and the store was then unavailable, the session claims its slot after others have taken it. Commits take
    /// precedence over reservations.
    /// </summary>
    public bool CanOverbookWorkers(DateTimeOffset now) => StoreHealthySince > now - TimeSpan.FromSeconds(10) - GetClockTolerance(now);

    /// <summary>
    /// Records a store outage. The outage extends a split brain, because its effects cannot be repaired until the store is back.
    /// </summary>
    public void RecordStoreOutage(DateTimeOffset now, DateTimeOffset until)
    {
        StoreHealthySince = until;
        if (IsSplitBrain(now) && SplitUntil < until) SplitUntil = until;
    }

    /// <summary>As in a split brain, workers and unfinished turns act on another state than the stored one for a while.</summary>
    public void RecordLostCommits(DateTimeOffset now)
    {
        CommitsLostAt = now;
        if (SplitUntil < now) SplitUntil = now;
    }

    /// <summary>Records that the older of two servers has exited.</summary>
    public void RecordSplitBrainEnd(DateTimeOffset now) => SplitUntil = StoreHealthySince > now ? StoreHealthySince : now;

    /// <summary>
    /// Returns how far a server's clock may be from true time: zero until the wall clock is stepped, then the maximum slew. The value
    /// follows from the guarantee that grain clocks never jump, not from the server's actual clock.
    /// </summary>
    public TimeSpan GetClockTolerance(DateTimeOffset now) =>
        ClockWrongSince is { } since && now > since ? ((now - since) * MaxSlewRate) + TimeSpan.FromMilliseconds(2) : TimeSpan.Zero;

    /// <summary>Counts a store request. Returns true when the number of requests in the current second indicates a busy loop.</summary>
    public bool CountRequestAndDetectBusyLoop(DateTimeOffset now)
    {
        var second = now.Ticks / TimeSpan.TicksPerSecond;
        if (second != _currentSecond) (_currentSecond, _requestCount) = (second, 0);
        return ++_requestCount == 600 + (5 * CreateAttempts);
    }
}
