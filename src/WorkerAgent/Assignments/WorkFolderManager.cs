using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Manages one private folder per assignment, mounted at <c>/work</c> in its sandboxes. The folder is created when the first process
/// starts, persists between steps, and is removed when the session ends.
/// </summary>
internal sealed partial class WorkFolderManager(string dataFolder, TimeProvider time)
{
    /// <summary>The work folder of isolated reads, inside the assignment's files folder.</summary>
    internal const string EmptyWorkFolderName = "empty-work";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    // Cannot collide with an assignment's folder: assignment IDs never start with a dot.
    private const string ProbeFolderName = ".trial";
    private const string FilesSuffix = ".files";
    private static readonly TimeSpan ProbeResultLifetime = TimeSpan.FromSeconds(1);
    private readonly string _root = Path.Combine(dataFolder, "work");
    private long? _lastProbeTimestamp;

    /// <summary>
    /// Verifies that work folders can be created by creating and deleting a probe folder. A success is cached for one second, because
    /// probing for every session would cost more than all other checks together. Not thread-safe.
    /// </summary>
    /// <exception cref="IOException">The folder cannot be created, for example because the disk is full.</exception>
    internal void EnsureWritable()
    {
        if (_lastProbeTimestamp is { } lastProbe && time.GetElapsedTime(lastProbe) < ProbeResultLifetime)
            return;
        var probePath = Path.Combine(_root, ProbeFolderName);
        CreateFolder(probePath);
        Directory.Delete(probePath);
        _lastProbeTimestamp = time.GetTimestamp();
    }

    /// <summary>Creates an assignment's folder if it does not exist, and sets its owner.</summary>
    /// <param name="ownerId">The owner's user ID, or null for the current process's user.</param>
    internal static void CreateFolder(string folder, int? ownerId = null)
    {
        Directory.CreateDirectory(folder, OwnerOnly);
        // Set the owner even if the folder exists. The same step's command for another host, or a killed worker, may have created it
        // without changing the owner yet.
        if (ownerId is { } owner && LinuxFileStatus.FromPath(folder).UserId != owner && LibC.ChangeOwner(folder, owner, owner) != 0)
            throw new IOException(FileDescriptorHelper.CreateErrnoException("chown").Message);
    }

    /// <summary>Deletes an assignment's folders recursively. Symbolic links are removed, not followed.</summary>
    internal void DeleteAssignmentFolders(AssignmentId assignment)
    {
        try
        {
            MemoryFolder.Delete(Path.Combine(GetFilesFolderPath(assignment), EmptyWorkFolderName));
            foreach (var folder in new[] { GetWorkFolderPath(assignment), GetFilesFolderPath(assignment) }.Where(Directory.Exists))
                DeleteRecursively(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Do not delay the end of the assignment. The folder is cleaned up at the next worker start.
        }
    }

    /// <summary>Deletes a folder that a step has written to, and its <see cref="MemoryFolder"/>. Symbolic links are removed, not followed.</summary>
    internal static void DeleteRecursively(string folder)
    {
        MemoryFolder.Delete(folder);
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (UnauthorizedAccessException)
        {
            // A step may have removed permissions from its folders. Restore them and retry.
            RestoreOwnerPermissions(folder);
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void RestoreOwnerPermissions(string folder)
    {
        File.SetUnixFileMode(folder, OwnerOnly);
        foreach (var entry in new DirectoryInfo(folder).EnumerateDirectories())
            if (entry.LinkTarget is null)
                RestoreOwnerPermissions(entry.FullName);
    }

    /// <summary>Deletes the folders of assignments that are no longer active.</summary>
    internal void DeleteStaleFolders(IReadOnlySet<AssignmentId> activeAssignments)
    {
        if (!Directory.Exists(_root))
            return;
        PruneRetainedFolders();
        foreach (
            var folder in Directory
                .EnumerateDirectories(_root)
                .Select(f => Path.GetFileName(f))
                .Select(f => f.EndsWith(FilesSuffix, StringComparison.Ordinal) ? f[..^FilesSuffix.Length] : f)
        )
            if (folder != ProbeFolderName && !folder.StartsWith(RetainedPrefix, StringComparison.Ordinal)
                && !activeAssignments.Contains(new AssignmentId(folder)))
                DeleteAssignmentFolders(new AssignmentId(folder));
    }

    /// <summary>Returns the path of an assignment's work folder, which may not exist yet.</summary>
    /// <exception cref="ArgumentException">The assignment ID is not a valid file name.</exception>
    internal string GetWorkFolderPath(AssignmentId assignment)
    {
        // The ID came over the network, so validate it before using it in a path.
        if (assignment.Value.Length is 0 or > 128 || assignment.Value.AsSpan().ContainsAnyExcept(SafeFileNameChars) || assignment.Value[0] == '.')
            throw new ArgumentException("the assignment ID is not a valid file name", nameof(assignment));
        return Path.Combine(_root, assignment.Value);
    }

    /// <summary>Returns the path of the folder that holds the files supplied to an assignment's steps.</summary>
    internal string GetFilesFolderPath(AssignmentId assignment) => GetWorkFolderPath(assignment) + FilesSuffix;

    /// <summary>The characters allowed in an assignment ID that is used as a file name.</summary>
    internal static System.Buffers.SearchValues<char> SafeFileNameChars { get; } =
        System.Buffers.SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.");
}
