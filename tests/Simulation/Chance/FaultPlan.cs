namespace Cavra.Actors.Simulation;

/// <summary>The categories of faults that a simulation run may inject.</summary>
[Flags]
public enum FaultKinds
{
    None = 0,

    /// <summary>Store outages, and appends that are slow, conflict, or fail before or after their commit.</summary>
    Store = 1,

    /// <summary>Lost, delayed, duplicated or reordered messages, network partitions and dropped connections.</summary>
    Network = 2,

    /// <summary>The server is killed, either between turns or between a commit and its response.</summary>
    Host = 4,

    /// <summary>Workers are killed or stopped, then restart with their journals.</summary>
    Workers = 8,

    /// <summary>Workers freeze and resume later.</summary>
    Zombies = 16,

    /// <summary>Users submit twice, race each other, cancel at the worst moment or do not respond.</summary>
    People = 32,

    /// <summary>Split brain: a server that is presumed dead keeps running alongside its replacement.</summary>
    Split = 64,

    /// <summary>The feature flag is turned off, every active session is backed out, and the flag is turned on again.</summary>
    Flags = 128,

    /// <summary>The server's wall clock is stepped forward or back by 50 ms to one hour and later corrected. Its timers fire late.</summary>
    Clock = 256,

    /// <summary>An admin tightens the policy, or edits or removes a host, while runs wait and execute.</summary>
    Config = 512,

    /// <summary>The database fails over to a standby that lacks the latest commits.</summary>
    Failover = 1024,

    /// <summary>For minutes, the database answers slowly and rejects most writes.</summary>
    Overload = 2048,

    All = 4095,
}

/// <summary>
/// The rate of each fault in one simulation run. Rates are drawn from the seed, so different runs stress different components.
/// </summary>
internal sealed record FaultPlan
{
    public static FaultPlan NoFaults { get; } = new();

    public double StoreBefore { get; init; }
    public double StoreAfter { get; init; }
    public double StoreConflict { get; init; }
    public double StoreOverloaded { get; init; }
    public double StoreSlow { get; init; }
    public double CrashAtCommit { get; init; }
    public double Drop { get; init; }
    public double Duplicate { get; init; }
    public double Reorder { get; init; }
    public double Slow { get; init; }
    public double WorkerRefuses { get; init; }
    public double People { get; init; }

    /// <summary>This and the following properties are relative weights of occasional faults. Zero disables the fault.</summary>
    public double Outage { get; init; }
    public double HostCrash { get; init; }
    public double WorkerCrash { get; init; }
    public double WorkerStop { get; init; }
    public double Freeze { get; init; }
    public double Partition { get; init; }
    public double Cut { get; init; }
    public double Drain { get; init; }
    public double Split { get; init; }
    public double Backout { get; init; }
    public double ClockStep { get; init; }
    public double Restrict { get; init; }
    public double Failover { get; init; }
    public double Overload { get; init; }

    /// <summary>Weight of the fault that delays the server's timers for a period.</summary>
    public double Starved { get; init; }

    public static FaultPlan CreateRandom(SeededRandom random, FaultKinds allowed)
    {
        var plan = new FaultPlan { WorkerRefuses = random.NextRate(0.1) };
        if (allowed.HasFlag(FaultKinds.Store))
            plan = plan with
            {
                StoreBefore = random.NextRate(0.1),
                StoreAfter = random.NextRate(0.1),
                StoreConflict = random.NextRate(0.05),
                StoreOverloaded = random.NextRate(0.05),
                StoreSlow = random.NextRate(0.2),
                Outage = random.NextRate(1),
            };
        if (allowed.HasFlag(FaultKinds.Network))
            plan = plan with
            {
                Drop = random.NextRate(0.1),
                Duplicate = random.NextRate(0.3),
                Reorder = random.NextRate(0.2),
                Slow = random.NextRate(0.2),
                Partition = random.NextRate(1),
                Cut = random.NextRate(1),
            };
        if (allowed.HasFlag(FaultKinds.Host)) plan = plan with { HostCrash = random.NextRate(1), CrashAtCommit = random.NextRate(0.02) };
        if (allowed.HasFlag(FaultKinds.Workers)) plan = plan with { WorkerCrash = random.NextRate(1), Drain = random.NextRate(0.5) };
        if (allowed.HasFlag(FaultKinds.Zombies)) plan = plan with { Freeze = random.NextRate(1) };
        if (allowed.HasFlag(FaultKinds.People)) plan = plan with { People = random.NextRate(0.6) };
        if (allowed.HasFlag(FaultKinds.Split)) plan = plan with { Split = random.NextRate(0.1) };
        if (allowed.HasFlag(FaultKinds.Flags)) plan = plan with { Backout = random.NextRate(0.05) };
        return plan;
    }
}
