using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Hosting;

internal static class WorkerGrainTestExtensions
{
    /// <summary>Sends one frame, as a session that waits for nobody does.</summary>
    public static Task<bool> DeliverFrameAsync(this IAgentWorker worker, SessionFrame frame, bool isRunning = false) =>
        worker.UpdateAssignmentAsync(new(frame.SessionId, frame.AssignmentId, isRunning, AwaitsPeople: false, [frame]));
}
