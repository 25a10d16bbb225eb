using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Simulation;

/// <summary>The worker's true state, exposed to the checkers.</summary>
internal sealed partial class SimulatedWorker
{
    /// <summary>Longer than the worst-case delivery time of a frame.</summary>
    private static readonly TimeSpan SurelyArrived = TimeSpan.FromSeconds(40);
    private readonly HashSet<RunKey> _got = [];
    private DateTimeOffset _openSince;
    private DateTimeOffset _backSince;

    /// <summary>
    /// Whether the worker runs an older release, which never reports the pre-flight of assignments held before a restart and starts every
    /// command immediately. A server must support older workers (F04), and no session may wait for one indefinitely.
    /// </summary>
    public bool IsOfOldProgram { get; } = run.DiceOf("releases").Chance(0.2);

    /// <summary>When the last acknowledged heartbeat was sent.</summary>
    public DateTimeOffset? HeardAt { get; private set; }

    /// <summary>When the worker died, froze or was partitioned, or null while it is reachable.</summary>
    public DateTimeOffset? AwaySince { get; private set; }

    /// <summary>The assignments that the worker believes it holds.</summary>
    public IEnumerable<(Identity.SessionId SessionId, Identity.AssignmentId AssignmentId)> Holds =>
        _held.Values.Select(h => (h.Frame.SessionId, h.Frame.AssignmentId));

    /// <summary>The number of steps that are running or about to run, excluding rollbacks.</summary>
    public int StepsAtOnce => _held.Values.Count(h => h is { Running.IsRollback: false, Waits: null });

    /// <summary>Returns whether the assignment's command is queued for a free slot.</summary>
    public bool LetsWait(RunKey key) => _held.GetValueOrDefault(key.Assignment) is { Waits: not null };

    /// <summary>
    /// Returns whether the worker never received the command although it was reachable long enough for any command to arrive.
    /// </summary>
    public bool MustHaveGot(RunKey key) => !_got.Contains(key) && WasThere;

    /// <summary>
    /// Whether the worker has been reachable, on one channel without losses, for long enough that every frame in either direction has
    /// arrived.
    /// </summary>
    public bool WasThere =>
        AwaySince is null
        && _backSince + SurelyArrived < run.Time.GetUtcNow()
        && _connection is { IsOpen: true, HasLost: false }
        && _openSince + SurelyArrived < run.Time.GetUtcNow()
        && run.Sight.StoreWellSince + SurelyArrived < run.Time.GetUtcNow();

    private void NotePresence()
    {
        var isHere = IsAlive && !IsFrozen && !IsCutOff;
        if (isHere && AwaySince is not null) _backSince = run.Time.GetUtcNow();
        AwaySince = isHere ? null : AwaySince ?? run.Time.GetUtcNow();
    }
}
