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
    private static readonly TimeSpan ReturnTime = TimeSpan.FromMinutes(2);

    private void LeaveFolder(Assignment held)
    {
        if (held.KeepsFiles || held.IsRecovered)
            folders.Keep(held.Frame);
        else
            folders.Remove(held.Frame.AssignmentId);
        if (!held.KeepsFiles && held.IsRecovered)
            _ = ForgetLater(held.Frame);
    }

    private async Task ForgetLater(AssignFrame former)
    {
        await Task.Delay(ReturnTime, time);
        folders.Forget(former);
    }

    private void TakeUpFolder(AssignFrame frame)
    {
        // The session's previous assignment may still be held, if its cancellation has not arrived yet or is in progress.
        var earlier = _held.Values.FirstOrDefault(h =>
            h.Frame.SessionId == frame.SessionId
            && h.Frame.AssignmentId != frame.AssignmentId
            && h.Current is null
            && (h.KeepsFiles || h.IsRecovered)
        );
        if (earlier is not null)
            folders.Keep(earlier.Frame);
        folders.TakeUp(frame);
    }
}
