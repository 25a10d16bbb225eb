using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Checks whether a late step is queued on its worker, which runs a limited number of steps in parallel (docs/adr/0019). The worker is
/// queried only when a step is late or a user asks why the session is waiting.
/// </summary>
internal sealed class QueuedStepChecker(SessionContext context, SessionWorkerLink worker)
{
    /// <summary>
    /// Equal to the maximum step duration. Workers are not trusted, so one that keeps reporting a step as queued cannot hold the session
    /// for longer.
    /// </summary>
    private static readonly TimeSpan MaxQueueTime = TimeSpan.FromHours(24);

    /// <summary>A heartbeat that arrives within this time after the command was sent may not reflect the command yet.</summary>
    private static readonly TimeSpan MaxCommandTransitTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How many consecutive extensions a late step gets without the worker confirming that it is queued. The step's start frame may still
    /// be in transit.
    /// </summary>
    private const int MaxUnconfirmedExtensions = 2;

    private RunKey? _lateAttempt;
    private int _unconfirmedExtensions;

    /// <summary>
    /// Returns whether a late step's deadline should be extended because the step is still queued and its timeout has not started.
    /// </summary>
    public async ValueTask<bool> ShouldExtendDeadlineAsync(Session session)
    {
        if (session.Run is not { Started: false, Stop: null, Key.IsRollback: false } run || run.Since + MaxQueueTime <= context.UtcNow)
            return false;
        var isQueued = await IsStepQueuedAsync(session);
        if (_lateAttempt != run.Key)
        {
            if (isQueued == false) return false;
            (_lateAttempt, _unconfirmedExtensions) = (run.Key, 0);
        }

        _unconfirmedExtensions = isQueued == true ? 0 : _unconfirmedExtensions + 1;
        return _unconfirmedExtensions <= MaxUnconfirmedExtensions;
    }

    /// <summary>Returns whether the worker has received the step's command but not started it, or null if that is unknown.</summary>
    public async ValueTask<bool?> IsStepQueuedAsync(Session session)
    {
        bool? isQueued = null;
        if (session is { Run.Started: false, Placement: { Worker: { } workerId, Assignment: { } assignment } })
            await context.TryApplyEffectAsync(async () =>
                isQueued = await context.Grains.GetGrain<IAgentWorker>(workerId.Value)
                    .IsCommandQueuedAsync(assignment, worker.CommandSentAt + MaxCommandTransitTime)
            );
        return isQueued;
    }
}
