using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// A work folder's companion in memory, for secrets that the steps of a run share. Anyone can create files in <c>/dev/shm</c>, so its name is
/// random. A file next to the work folder records that name.
/// </summary>
internal static class MemoryFolder
{
    private const string RecordSuffix = ".memory";

    /// <summary>Returns the folder's path. The folder is new if the machine has restarted.</summary>
    internal static string Open(string workFolder)
    {
        if (Find(workFolder) is { } existing)
            return existing;
        var id = Guid.NewGuid();
        File.WriteAllText(workFolder + RecordSuffix, id.ToString("N"));
        WorkFolderManager.CreateFolder(FormatPath(id));
        return FormatPath(id);
    }

    internal static void Move(string workFolder, string destination)
    {
        if (File.Exists(workFolder + RecordSuffix))
            File.Move(workFolder + RecordSuffix, destination + RecordSuffix, overwrite: true);
    }

    internal static void Delete(string workFolder)
    {
        if (!File.Exists(workFolder + RecordSuffix))
            return;
        if (Find(workFolder) is { } folder)
            WorkFolderManager.DeleteRecursively(folder);
        File.Delete(workFolder + RecordSuffix);
    }

    private static string? Find(string workFolder)
    {
        var record = workFolder + RecordSuffix;
        if (!File.Exists(record) || !Guid.TryParse(File.ReadAllText(record), out var id) || !Directory.Exists(FormatPath(id)))
            return null;

        // After a restart, another user may have taken the name.
        var status = LinuxFileStatus.FromPath(FormatPath(id));
        return status.IsFolder && status.UserId == LibC.GetEffectiveUserId() ? FormatPath(id) : null;
    }

    private static string FormatPath(Guid id) => $"/dev/shm/cavra-run-{id:N}";
}
