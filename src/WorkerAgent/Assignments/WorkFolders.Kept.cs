using System.Security.Cryptography;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Retains the work folders of sessions that left the worker while waiting for a person or a target, so that the session's next assignment
/// on this worker can reuse its folder. Count and age are limited because the worker is not notified when such a session ends.
/// </summary>
internal sealed partial class WorkFolders
{
    private const string KeptStart = ".run-";
    private const int MostKept = 256;
    private static readonly TimeSpan LongestKept = TimeSpan.FromDays(1);

    /// <summary>Retains the work folder of a finished assignment, if it has one, for the session's next assignment.</summary>
    internal void Keep(AssignFrame former)
    {
        try
        {
            if (Directory.Exists(At(former.AssignmentId)))
            {
                var kept = KeptAt(former);
                if (Directory.Exists(kept))
                    Delete(kept);
                Directory.Move(At(former.AssignmentId), kept);
                Touch(kept);
                Prune();
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The session's next assignment starts with an empty folder, as it would on another worker.
        }

        Remove(former.AssignmentId);
    }

    /// <summary>Moves the session's retained work folder, if there is one, to its new assignment.</summary>
    internal void TakeUp(AssignFrame present)
    {
        try
        {
            if (Directory.Exists(KeptAt(present)) && !Directory.Exists(At(present.AssignmentId)))
                Directory.Move(KeptAt(present), At(present.AssignmentId));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The assignment starts with an empty folder, as it would on another worker.
        }
    }

    /// <summary>Deletes the retained work folder of a session that did not return to this worker.</summary>
    internal void Forget(AssignFrame former)
    {
        try
        {
            if (Directory.Exists(KeptAt(former)))
                Delete(KeptAt(former));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The folder is pruned later.
        }
    }

    // Updates the folder's modification time and returns it. The time comes from the file system, like the timestamps it is compared with,
    // because the worker never reads the wall clock.
    private static DateTime Touch(string folder)
    {
        var mark = Path.Combine(folder, $".cavra-{Guid.NewGuid():n}");
        File.Create(mark).Dispose();
        File.Delete(mark);
        return Directory.GetLastWriteTimeUtc(folder);
    }

    private void Prune()
    {
        var kept = new DirectoryInfo(_root).EnumerateDirectories(KeptStart + "*").OrderByDescending(f => f.LastWriteTimeUtc).ToList();
        var oldest = Touch(_root) - LongestKept;
        foreach (var folder in kept.Where((f, at) => at >= MostKept || f.LastWriteTimeUtc < oldest))
            Delete(folder.FullName);
    }

    /// <summary>
    /// Returns the path of the session's retained folder. The name hashes all values that are constant within a session, because another
    /// orchestrator may reuse the session ID.
    /// </summary>
    private string KeptAt(AssignFrame frame)
    {
        var text = $"{frame.SessionId}\n{frame.TenantId}\n{frame.TicketId}\n{frame.RunbookDigest}\n{frame.PlanDigest}\n{frame.Traceparent}";
        return Path.Combine(_root, KeptStart + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..32]);
    }
}
