using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Whether a late step waits for its turn: a worker runs as many steps at once as it said, and lets others wait (docs/adr/0019). Asked for only when
/// a step is late, or by who wants to know why.
/// </summary>
internal sealed class StepQueueCheck(SessionContext context, SessionWorkerLink worker)
{
    /// <summary>
    /// As long as a step may run at most. Workers are not trusted: one that says for ever that a step waits keeps its session no longer than that.
    /// </summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(24);

    /// <summary>A heartbeat that came so soon after the command says nothing of it.</summary>
    private static readonly TimeSpan MostOnTheWay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How often in a row a late step gets more time without its worker's word that it waits: the word that it began may be on its way.
    /// </summary>
    private const int MostDoubts = 2;

    private RunKey? _late;
    private int _doubts;

    /// <summary>Whether a late step gets more time, because its turn has not come and its time has not begun.</summary>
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

    /// <summary>Whether the worker has the step's command and has not begun; null when that is not known now.</summary>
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
