using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Simulation;

/// <summary>What checks may know of a worker.</summary>
internal sealed partial class SimulatedWorker
{
    /// <summary>Longer than the slowest frame takes.</summary>
    private static readonly TimeSpan SurelyArrived = TimeSpan.FromSeconds(40);
    private readonly HashSet<RunKey> _got = [];
    private DateTimeOffset _openSince;
    private DateTimeOffset _backSince;

    /// <summary>
    /// Of a release that never tells the pre-flight of what it held before a restart, and runs whatever it is sent at once: a server has to live with
    /// older workers (F04), and no session may wait for one without end.
    /// </summary>
    public bool IsOfOldProgram { get; } = run.DiceOf("releases").Chance(0.2);

    /// <summary>When the last heartbeat was sent that was answered.</summary>
    public DateTimeOffset? HeardAt { get; private set; }

    /// <summary>Since when it has been dead, frozen or cut off; null while it is there.</summary>
    public DateTimeOffset? AwaySince { get; private set; }

    /// <summary>What it holds by its own account.</summary>
    public IEnumerable<(Identity.SessionId SessionId, Identity.AssignmentId AssignmentId)> Holds =>
        _held.Values.Select(h => (h.Frame.SessionId, h.Frame.AssignmentId));

    /// <summary>Steps, and not rollbacks, that run or are about to.</summary>
    public int StepsAtOnce => _held.Values.Count(h => h is { Running.IsRollback: false, Waits: null });

    /// <summary>Whether it lets a command wait for its turn.</summary>
    public bool LetsWait(RunKey key) => _held.GetValueOrDefault(key.Assignment) is { Waits: not null };

    /// <summary>Whether it was there all the time that it takes to get any command, and did not get this one.</summary>
    public bool MustHaveGot(RunKey key) => !_got.Contains(key) && WasThere;

    /// <summary>
    /// Whether it was there, on one channel that lost nothing, for long enough to have got whatever was sent and to have been heard.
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
