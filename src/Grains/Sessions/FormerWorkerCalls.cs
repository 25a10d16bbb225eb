using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Worker grain calls that also work against a silo of the previous release during a rolling upgrade. That silo throws
/// <see cref="TypeLoadException"/> for an unknown method, and these calls then fall back to the older methods.
/// </summary>
internal static class FormerWorkerCalls
{
    /// <summary>Calls <see cref="IAgentWorker.Update"/>, or the equivalent methods of the previous release.</summary>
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

    /// <summary>Calls <see cref="IAgentWorker.End"/>, or the equivalent methods of the previous release.</summary>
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
