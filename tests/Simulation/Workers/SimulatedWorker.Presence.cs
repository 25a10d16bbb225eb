using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Simulation;

/// <summary>The worker's true state, exposed to the checkers.</summary>
internal sealed partial class SimulatedWorker
{
    /// <summary>Longer than the worst-case delivery time of a frame.</summary>
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromSeconds(40);
    private readonly HashSet<RunKey> _receivedCommands = [];
    private DateTimeOffset _openSince;
    private DateTimeOffset _reachableSince;

    /// <summary>
    /// Whether this is a custom worker that never reports the pre-flight of assignments held before a restart and starts every
    /// command immediately. No session may wait for one indefinitely.
    /// </summary>
    public bool IsCustom { get; } = run.GetRandom("releases").NextBool(0.2);

    /// <summary>When the last acknowledged heartbeat was sent.</summary>
    public DateTimeOffset? LastHeartbeatAt { get; private set; }

    /// <summary>When the worker died, froze or was partitioned, or null while it is reachable.</summary>
    public DateTimeOffset? UnreachableSince { get; private set; }

    /// <summary>The assignments that the worker believes it holds.</summary>
    public IEnumerable<(Identity.SessionId SessionId, Identity.AssignmentId AssignmentId)> HeldAssignments =>
        _held.Values.Select(h => (h.Frame.SessionId, h.Frame.AssignmentId));

    /// <summary>The number of steps that are running or about to run, excluding rollbacks.</summary>
    public int RunningStepCount => _held.Values.Count(h => h is { Running.IsRollback: false, QueueNumber: null });

    /// <summary>Returns whether this command is queued for a free slot. After lost commits, the worker can hold a later one.</summary>
    public bool IsCommandQueued(RunKey key) => _held.GetValueOrDefault(key.Assignment) is { QueueNumber: not null } held
        && held.Running?.StepNumber == key.Step && held.Running.Attempt == key.Attempt;

    /// <summary>
    /// Returns whether the worker never received the command although it was reachable long enough for any command to arrive.
    /// </summary>
    public bool HasMissedCommand(RunKey key) => !_receivedCommands.Contains(key) && WasContinuouslyReachable;

    /// <summary>
    /// Whether the worker has been reachable, on one channel without losses, for long enough that every frame in either direction has
    /// arrived.
    /// </summary>
    public bool WasContinuouslyReachable =>
        UnreachableSince is null
        && _reachableSince + MaxDeliveryTime < run.Time.GetUtcNow()
        && _connection is { IsOpen: true, HasDroppedFrame: false }
        && _openSince + MaxDeliveryTime < run.Time.GetUtcNow()
        && run.GroundTruth.StoreHealthySince + MaxDeliveryTime < run.Time.GetUtcNow();

    private void UpdateReachability()
    {
        var isReachable = IsAlive && !IsFrozen && !IsCutOff;
        if (isReachable && UnreachableSince is not null) _reachableSince = run.Time.GetUtcNow();
        UnreachableSince = isReachable ? null : UnreachableSince ?? run.Time.GetUtcNow();
    }
}
