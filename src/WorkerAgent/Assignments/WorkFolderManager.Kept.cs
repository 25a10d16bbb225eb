using System.Security.Cryptography;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Retains the work folders of sessions that left the worker while waiting for a person or a target, so that the session's next assignment
/// on this worker can reuse its folder. Count and age are limited because the worker is not notified when such a session ends.
/// </summary>
internal sealed partial class WorkFolderManager
{
    private const string RetainedPrefix = ".run-";
    private const int MaxRetainedFolders = 256;
    private static readonly TimeSpan RetainedFolderLifetime = TimeSpan.FromDays(1);

    // An assignment's release and its successor can both retain it, and the slower one would delete what the other has just moved.
    private readonly Lock _retainLock = new();

    /// <summary>Retains the work folder of a finished assignment, if it has one, for the session's next assignment.</summary>
    internal void RetainFolder(AssignFrame assignment)
    {
        try
        {
            using var scope = _retainLock.EnterScope();
            if (Directory.Exists(GetWorkFolderPath(assignment.AssignmentId)))
            {
                var retainedPath = GetRetainedFolderPath(assignment);
                if (Directory.Exists(retainedPath))
                    DeleteRecursively(retainedPath);
                MoveFolder(GetWorkFolderPath(assignment.AssignmentId), retainedPath);
                TouchFolder(retainedPath);
                PruneRetainedFolders();
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The session's next assignment starts with an empty folder, as it would on another worker.
        }

        DeleteAssignmentFolders(assignment.AssignmentId);
    }

    /// <summary>Moves the session's retained work folder, if there is one, to its new assignment.</summary>
    internal void RestoreRetainedFolder(AssignFrame assignment)
    {
        try
        {
            if (Directory.Exists(GetRetainedFolderPath(assignment)) && !Directory.Exists(GetWorkFolderPath(assignment.AssignmentId)))
                MoveFolder(GetRetainedFolderPath(assignment), GetWorkFolderPath(assignment.AssignmentId));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The assignment starts with an empty folder, as it would on another worker.
        }
    }

    /// <summary>Deletes the retained work folder of a session that did not return to this worker.</summary>
    internal void DeleteRetainedFolder(AssignFrame assignment)
    {
        try
        {
            if (Directory.Exists(GetRetainedFolderPath(assignment)))
                DeleteRecursively(GetRetainedFolderPath(assignment));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The folder is pruned later.
        }
    }

    /// <summary>
    /// Returns the path of the work folder that the blocks of one notebook share, which may not exist yet. It expires like a retained folder,
    /// counted from its last use.
    /// </summary>
    internal string OpenSharedFolder(AssignFrame assignment, string scope)
    {
        var path = ToRetainedPath($"{assignment.TenantId}\n{assignment.TicketId}\n{assignment.EnvironmentProfile}\n{scope}");
        try
        {
            if (Directory.Exists(path))
                TouchFolder(path);
            PruneRetainedFolders();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Expired folders are pruned later.
        }

        return path;
    }

    private static void MoveFolder(string source, string destination)
    {
        Directory.Move(source, destination);
        MemoryFolder.Move(source, destination);
    }

    // Updates the folder's modification time and returns it. The time comes from the file system, like the timestamps it is compared with,
    // because the worker never reads the wall clock.
    private static DateTime TouchFolder(string folder)
    {
        var markerFile = Path.Combine(folder, $".cavra-{Guid.NewGuid():n}");
        File.Create(markerFile).Dispose();
        File.Delete(markerFile);
        return Directory.GetLastWriteTimeUtc(folder);
    }

    private void PruneRetainedFolders()
    {
        var retainedFolders = new DirectoryInfo(_root).EnumerateDirectories(RetainedPrefix + "*").OrderByDescending(f => f.LastWriteTimeUtc).ToList();
        var cutoff = TouchFolder(_root) - RetainedFolderLifetime;
        foreach (var folder in retainedFolders.Where((f, index) => index >= MaxRetainedFolders || f.LastWriteTimeUtc < cutoff))
            DeleteRecursively(folder.FullName);
    }

    /// <summary>
    /// Returns the path of the session's retained folder. The name hashes all values that are constant within a session, because another
    /// orchestrator may reuse the session ID.
    /// </summary>
    private string GetRetainedFolderPath(AssignFrame frame) =>
        ToRetainedPath($"{frame.SessionId}\n{frame.TenantId}\n{frame.TicketId}\n{frame.RunbookDigest}\n{frame.PlanDigest}\n{frame.Traceparent}");

    private string ToRetainedPath(string identity) =>
        Path.Combine(_root, RetainedPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)))[..32]);
}
