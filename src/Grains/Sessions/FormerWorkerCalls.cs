using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Calls to a worker's grain which may live on a silo of the release before, while hosts are replaced one by one. That silo answers a call that
/// it does not know with a <see cref="TypeLoadException"/>, and is asked by the calls that it knows.
/// </summary>
internal static class FormerWorkerCalls
{
    /// <summary><see cref="IAgentWorker.Update"/>, on any release.</summary>
    public static async Task<bool> UpdateAssignment(this IAgentWorker worker, AssignmentUpdate update)
    {
        try
        {
            return await worker.Update(update);
        }
        catch (TypeLoadException)
        {
            var isSent = true;
            foreach (var frame in update.Frames) isSent &= await worker.Deliver(frame);
            await worker.MarkRunning(update.AssignmentId, update.IsRunning);
            await worker.MarkWaiting(update.AssignmentId, update.AwaitsPeople);
            return isSent;
        }
    }

    /// <summary><see cref="IAgentWorker.End"/>, on any release.</summary>
    public static async Task EndAssignment(this IAgentWorker worker, CancelFrame last)
    {
        try
        {
            await worker.End(last);
        }
        catch (TypeLoadException)
        {
            await worker.Deliver(last);
            await worker.Release(last.AssignmentId);
        }
    }
}
