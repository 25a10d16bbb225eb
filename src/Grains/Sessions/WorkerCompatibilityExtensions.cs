using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Worker grain calls that also work against a silo of the previous release during a rolling upgrade. That silo throws
/// <see cref="TypeLoadException"/> for an unknown method, and these calls then fall back to the older methods.
/// </summary>
internal static class WorkerCompatibilityExtensions
{
    /// <summary>Calls <see cref="IAgentWorker.UpdateAssignmentAsync"/>, or the equivalent methods of the previous release.</summary>
    public static async Task<bool> UpdateAssignmentWithFallbackAsync(this IAgentWorker worker, AssignmentUpdate update)
    {
        try
        {
            return await worker.UpdateAssignmentAsync(update);
        }
        catch (TypeLoadException)
        {
            var isSent = true;
            foreach (var frame in update.Frames) isSent &= await worker.DeliverFrameAsync(frame);
            await worker.MarkRunningAsync(update.AssignmentId, update.IsRunning);
            await worker.MarkWaitingAsync(update.AssignmentId, update.AwaitsPeople);
            return isSent;
        }
    }

    /// <summary>Calls <see cref="IAgentWorker.EndAssignmentAsync"/>, or the equivalent methods of the previous release.</summary>
    public static async Task EndAssignmentWithFallbackAsync(this IAgentWorker worker, CancelFrame finalFrame)
    {
        try
        {
            await worker.EndAssignmentAsync(finalFrame);
        }
        catch (TypeLoadException)
        {
            await worker.DeliverFrameAsync(finalFrame);
            await worker.ReleaseSlotAsync(finalFrame.AssignmentId);
        }
    }
}
