using System.ComponentModel;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>A file that a step produced and that will be saved as an artifact.</summary>
/// <param name="Name">The path relative to the step's work folder.</param>
/// <param name="Path">The full path on the worker.</param>
/// <param name="Size">The size in bytes.</param>
internal sealed record PendingArtifact(string Name, string Path, long Size);

/// <summary>
/// Finds files in a step's work folder after all of its processes have exited. Symbolic links are never followed, because a step could
/// point one outside its sandbox at a file that only the worker may read.
/// </summary>
internal static class WorkFolderScanner
{
    private const int MaxScannedFiles = 20_000;

    /// <summary>
    /// Returns the distinct files that match the <c>keep</c> patterns, in pattern order. Stops at one more than the artifact limit.
    /// </summary>
    internal static ImmutableArray<PendingArtifact> FindArtifacts(string folder, ImmutableArray<string> patterns) =>
    [
        .. patterns.SelectMany(pattern => MatchPattern(folder, "", KeptFile.SplitPattern(pattern), [])).DistinctBy(f => f.Name)
            .Take(KeptFile.MaxFiles + 1),
    ];

    /// <summary>Returns an error message if there are too many files or a name is invalid; otherwise null. Sizes are not checked.</summary>
    internal static string? ValidateArtifacts(IReadOnlyCollection<PendingArtifact> files)
    {
        if (files.Count > KeptFile.MaxFiles)
            return $"more than {KeptFile.MaxFiles} files match the step's keep patterns. Combine them into one archive";
        return files.FirstOrDefault(f => !KeptFile.IsValidName(f.Name)) is { } file
            ? $"{JsonEncodedText.Encode(file.Name)} cannot be saved: an artifact name can have at most {KeptFile.MaxNameLength} characters, and no "
                + "backslashes or control characters. Rename the file"
            : null;
    }

    /// <summary>
    /// Returns the size and modification time of each regular file of at least the given size. A very large folder is scanned only in part.
    /// </summary>
    internal static Dictionary<string, (long Size, DateTime Changed)> FindLargeFiles(string folder, long minBytes)
    {
        try
        {
            var options = new EnumerationOptions
            {
                RecurseSubdirectories = true,
                AttributesToSkip = FileAttributes.ReparsePoint,
                IgnoreInaccessible = true,
            };
            return new DirectoryInfo(folder).EnumerateFiles("*", options).Take(MaxScannedFiles).Where(f => f.Length >= minBytes)
                .ToDictionary(f => Path.GetRelativePath(folder, f.FullName), f => (f.Length, f.LastWriteTimeUtc), StringComparer.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Recursively finds the files that match the remaining pattern segments.</summary>
    /// <param name="visited">Prevents repeated work: with several <c>**</c> segments, the same folder can be reached in many ways.</param>
    private static IEnumerable<PendingArtifact> MatchPattern(
        string folder, string prefix, ReadOnlyMemory<string> segments, HashSet<(string, int)> visited)
    {
        if (!visited.Add((prefix, segments.Length)))
            yield break;
        var segment = segments.Span[0];
        var (isLast, isRecursive) = (segments.Length == 1, segment == KeptFile.AnyDepth);
        foreach (var file in isRecursive ? MatchPattern(folder, prefix, segments[1..], visited) : [])
            yield return file;
        foreach (var name in KeptFile.ContainsWildcard(segment) ? ListMatchingNames(folder, segment) : [segment])
        {
            var path = Path.Combine(folder, name);
            if (isLast && GetRegularFileSize(path) is { } size)
                yield return new PendingArtifact(prefix + name, path, size);
            if (isLast || GetFileStatusOrNull(path) is not { IsFolder: true })
                continue;
            foreach (var file in MatchPattern(path, $"{prefix}{name}/", isRecursive ? segments : segments[1..], visited))
                yield return file;
        }
    }

    private static IEnumerable<string> ListMatchingNames(string folder, string pattern)
    {
        try
        {
            var names = Directory.EnumerateFileSystemEntries(folder).Select(p => Path.GetFileName(p));
            return [.. names.Where(n => KeptFile.MatchesSegment(pattern, n)).Order(StringComparer.Ordinal)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static long? GetRegularFileSize(string path) => GetFileStatusOrNull(path) is { IsRegularFile: true } ? new FileInfo(path).Length : null;

    private static LinuxFileStatus? GetFileStatusOrNull(string path)
    {
        try
        {
            return LinuxFileStatus.FromPath(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return null;
        }
    }
}
