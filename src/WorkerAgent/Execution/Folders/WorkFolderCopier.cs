using System.ComponentModel;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>
/// Copies a run's work folder for an automatic preview. A script that writes a backup before its change then takes the same path as in the
/// real run, and leaves nothing behind.
/// </summary>
internal static class WorkFolderCopier
{
    private const int MaxEntries = 10_000;
    private const long MaxBytes = 64L * 1024 * 1024;

    /// <summary>Returns the path of the copy, or null if the folder is too large or cannot be copied.</summary>
    /// <param name="step">The step. No process of its run may be running, because it could replace a file with a link.</param>
    /// <param name="ownerId">The step's user ID, or null for the current process's user.</param>
    internal static string? TryCopy(StepExecution step, ScratchDirectory scratch, int? ownerId)
    {
        if (step.FilesFolder is null)
            return null;
        try
        {
            var copy = scratch.CreateMount(step, "/work", ownerId).Source;
            return !Directory.Exists(step.WorkFolder) || TryCopyEntries(step.WorkFolder, copy, ownerId) ? copy : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return null;
        }
    }

    private static bool TryCopyEntries(string source, string copy, int? ownerId)
    {
        var (entries, bytes) = (0, 0L);
        var folders = new Queue<string>([source]);
        while (folders.TryDequeue(out var folder))
        {
            foreach (var entry in new DirectoryInfo(folder).EnumerateFileSystemInfos())
            {
                var target = Path.Combine(copy, Path.GetRelativePath(source, entry.FullName));
                if (++entries > MaxEntries)
                    return false;
                if (entry.LinkTarget is { } link)
                {
                    File.CreateSymbolicLink(target, link);
                }
                else if (entry is not FileInfo file)
                {
                    WorkFolderManager.CreateFolder(target, ownerId);
                    folders.Enqueue(entry.FullName);
                }
                else if (!LinuxFileStatus.FromPath(file.FullName).IsRegularFile || (bytes += file.Length) > MaxBytes
                    || !TryCopyFile(file, target, ownerId))
                {
                    return false;
                }
            }
        }

        return true;
    }

    private static bool TryCopyFile(FileInfo file, string target, int? ownerId)
    {
        file.CopyTo(target);
        return ownerId is not { } owner || LibC.ChangeOwner(target, owner, owner) == 0;
    }
}
