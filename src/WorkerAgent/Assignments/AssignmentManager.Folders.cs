using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Retains work folders, so that a session that is reassigned to this worker after a wait still has the files from its earlier steps.
/// </summary>
internal sealed partial class AssignmentManager
{
    /// <summary>
    /// How long to retain a recovered session's folder. A session that continued while this worker was down is reassigned within seconds,
    /// or else has moved or finished.
    /// </summary>
    private static readonly TimeSpan RecoveredFolderLifetime = TimeSpan.FromMinutes(2);

    private void RetainOrDeleteFolder(HeldAssignment assignment)
    {
        if (assignment.ShouldRetainFiles || assignment.IsRecovered)
            folders.RetainFolder(assignment.Frame);
        else
            folders.DeleteAssignmentFolders(assignment.Frame.AssignmentId);
        if (!assignment.ShouldRetainFiles && assignment.IsRecovered)
            _ = DeleteFolderAfterDelayAsync(assignment.Frame);
    }

    private async Task DeleteFolderAfterDelayAsync(AssignFrame previousFrame)
    {
        await Task.Delay(RecoveredFolderLifetime, time);
        folders.DeleteRetainedFolder(previousFrame);
    }

    private void AdoptRetainedFolder(AssignFrame frame)
    {
        // The session's previous assignment may still be held, if its cancellation has not arrived yet or is in progress.
        var earlier = _assignments.Values.FirstOrDefault(h =>
            h.Frame.SessionId == frame.SessionId
            && h.Frame.AssignmentId != frame.AssignmentId
            && h.Current is null or { IsReported: true }
            && (h.ShouldRetainFiles || h.IsRecovered)
        );
        if (earlier is not null)
            folders.RetainFolder(earlier.Frame);
        folders.RestoreRetainedFolder(frame);
    }
}
