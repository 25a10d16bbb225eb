using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Checks whether a late step is queued on its worker, which runs a limited number of steps in parallel (docs/adr/0019). The worker is
/// queried only when a step is late or a user asks why the session is waiting.
/// </summary>
internal sealed class StepQueueCheck(SessionContext context, SessionWorkerLink worker)
{
    /// <summary>
    /// Equal to the maximum step duration. Workers are not trusted, so one that keeps reporting a step as queued cannot hold the session
    /// for longer.
    /// </summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(24);

    /// <summary>A heartbeat that arrives within this time after the command was sent may not reflect the command yet.</summary>
    private static readonly TimeSpan MostOnTheWay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How many consecutive extensions a late step gets without the worker confirming that it is queued. The step's start frame may still
    /// be in transit.
    /// </summary>
    private const int MostDoubts = 2;

    private RunKey? _late;
    private int _doubts;

    /// <summary>
    /// Returns whether a late step's deadline should be extended because the step is still queued and its timeout has not started.
    /// </summary>
    public async ValueTask<bool> GivesTime(Session session)
    {
        if (session.Run is not { Started: false, Stop: null, Key.IsRollback: false } run || run.Since + LongestWait <= context.UtcNow) return false;
        var waits = await IsQueued(session);
        if (_late != run.Key)
        {
            if (waits == false) return false;
            (_late, _doubts) = (run.Key, 0);
        }

        _doubts = waits == true ? 0 : _doubts + 1;
        return _doubts <= MostDoubts;
    }

    /// <summary>Returns whether the worker has received the step's command but not started it, or null if that is unknown.</summary>
    public async ValueTask<bool?> IsQueued(Session session)
    {
        bool? waits = null;
        if (session is { Run.Started: false, Placement: { Worker: { } holder, Assignment: { } assignment } })
            await context.Attempt(async () =>
                waits = await context.Grains.GetGrain<IAgentWorker>(holder.Value).LetsWait(assignment, worker.CommandSentAt + MostOnTheWay)
            );
        return waits;
    }
}
