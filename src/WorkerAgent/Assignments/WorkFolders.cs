using Cavra.Actors.Identity;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// One private folder per assignment: /work inside its sandboxes, made when its first process starts, kept between a session's steps, removed at its
/// end.
/// </summary>
internal sealed partial class WorkFolders(string dataFolder, TimeProvider time)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    // No assignment's id begins with a point.
    private const string TrialName = ".trial";
    private const string FilesEnd = ".files";
    private static readonly TimeSpan TrialGood = TimeSpan.FromSeconds(1);
    private readonly string _root = Path.Combine(dataFolder, "work");
    private long? _tried;

    /// <summary>
    /// Finds out by a trial whether folders can be made here. One trial is good for a second: a folder per session only to look would cost more than
    /// all other checks together. Called by one thread at a time.
    /// </summary>
    /// <exception cref="IOException">They cannot, e.g. because the disk is full.</exception>
    internal void Try()
    {
        if (_tried is { } at && time.GetElapsedTime(at) < TrialGood)
            return;
        var trial = Path.Combine(_root, TrialName);
        Make(trial);
        Directory.Delete(trial);
        _tried = time.GetTimestamp();
    }

    /// <summary>Makes an assignment's folder unless it is there.</summary>
    /// <param name="user">Whose it is to be; null: this process's own.</param>
    internal static void Make(string folder, int? user = null)
    {
        Directory.CreateDirectory(folder, OwnerOnly);
        // Also when it exists: the same step's command on another host, or a worker that was killed, may have made it and not changed its owner yet.
        if (user is { } owner && FileFacts.Of(folder).User != owner && LibC.ChangeOwner(folder, owner, owner) != 0)
            throw new IOException(OwnedFd.Failed("chown").Message);
    }

    /// <summary>Removes a folder and all in it; links are removed, not followed.</summary>
    internal void Remove(AssignmentId assignment)
    {
        try
        {
            foreach (var folder in new[] { At(assignment), FilesAt(assignment) }.Where(Directory.Exists))
                Delete(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Swept at the next start; the assignment's end does not wait for it.
        }
    }

    private static void Delete(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (UnauthorizedAccessException)
        {
            // A step may have taken its folders' rights away; the owner gives them back.
            OpenUp(folder);
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void OpenUp(string folder)
    {
        File.SetUnixFileMode(folder, OwnerOnly);
        foreach (var entry in new DirectoryInfo(folder).EnumerateDirectories())
            if (entry.LinkTarget is null)
                OpenUp(entry.FullName);
    }

    /// <summary>Removes folders of assignments that are over.</summary>
    internal void Sweep(IReadOnlySet<AssignmentId> live)
    {
        if (!Directory.Exists(_root))
            return;
        Prune();
        foreach (
            var folder in Directory
                .EnumerateDirectories(_root)
                .Select(f => Path.GetFileName(f))
                .Select(f => f.EndsWith(FilesEnd, StringComparison.Ordinal) ? f[..^FilesEnd.Length] : f)
        )
            if (folder != TrialName && !folder.StartsWith(KeptStart, StringComparison.Ordinal) && !live.Contains(new AssignmentId(folder)))
                Remove(new AssignmentId(folder));
    }

    /// <summary>Where an assignment's folder is, or will be.</summary>
    /// <exception cref="ArgumentException">The id is no file name.</exception>
    internal string At(AssignmentId assignment)
    {
        // The id came over the wire.
        if (assignment.Value.Length is 0 or > 128 || assignment.Value.AsSpan().ContainsAnyExcept(Safe) || assignment.Value[0] == '.')
            throw new ArgumentException("the assignment ID is not a valid file name", nameof(assignment));
        return Path.Combine(_root, assignment.Value);
    }

    /// <summary>Where the files lie that an assignment's steps are given.</summary>
    internal string FilesAt(AssignmentId assignment) => At(assignment) + FilesEnd;

    /// <summary>Characters of an assignment id that may become a file name.</summary>
    internal static System.Buffers.SearchValues<char> Safe { get; } =
        System.Buffers.SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.");
}
