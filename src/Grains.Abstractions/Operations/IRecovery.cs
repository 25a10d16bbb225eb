namespace Cavra.Actors.Operations;

/// <summary>
/// Reactivates grains that have pending work. After startup, it activates every active session, open approval and registered worker.
/// Afterward, a durable reminder activates sessions that missed a deadline. There is a single grain with the key <c>all</c>, and sweeps are
/// idempotent.
/// </summary>
[Alias("cavra.IRecovery")]
public interface IRecovery : IGrainWithStringKey
{
    /// <summary>Runs one sweep and returns the number of sessions that were notified.</summary>
    [Alias("Sweep")]
    Task<int> RunSweepAsync();
}
