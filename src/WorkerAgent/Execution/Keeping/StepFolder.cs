using System.ComponentModel;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>A file that a step produced and that will be saved as an artifact.</summary>
/// <param name="Name">The path relative to the step's work folder.</param>
/// <param name="Path">The full path on the worker.</param>
/// <param name="Size">The size in bytes.</param>
internal sealed record LeftFile(string Name, string Path, long Size);

/// <summary>
/// Finds files in a step's work folder after all of its processes have exited. Symbolic links are never followed, because a step could
/// point one outside its sandbox at a file that only the worker may read.
/// </summary>
internal static class StepFolder
{
    private const int MostLookedAt = 20_000;

    /// <summary>
    /// Returns the distinct files that match the <c>keep</c> patterns, in pattern order. Stops at one more than the artifact limit.
    /// </summary>
    internal static ImmutableArray<LeftFile> Find(string folder, ImmutableArray<string> keep) =>
    [
        .. keep.SelectMany(pattern => Match(folder, "", KeptFile.SplitPattern(pattern), [])).DistinctBy(f => f.Name).Take(KeptFile.MaxFiles + 1),
    ];

    /// <summary>Returns an error message if there are too many files or a name is invalid; otherwise null. Sizes are not checked.</summary>
    internal static string? ProblemOf(IReadOnlyCollection<LeftFile> files)
    {
        if (files.Count > KeptFile.MaxFiles)
            return $"more than {KeptFile.MaxFiles} files match the step's keep patterns. Combine them into one archive";
        return files.FirstOrDefault(f => !KeptFile.IsName(f.Name)) is { } file
            ? $"{JsonEncodedText.Encode(file.Name)} cannot be saved: an artifact name can have at most {KeptFile.MaxName} characters, and no "
                + "backslashes or control characters. Rename the file"
            : null;
    }

    /// <summary>
    /// Returns the size and modification time of each regular file of at least the given size. A very large folder is scanned only in part.
    /// </summary>
    internal static Dictionary<string, (long Size, DateTime Changed)> Large(string folder, long bytes)
    {
        try
        {
            var options = new EnumerationOptions
            {
                RecurseSubdirectories = true,
                AttributesToSkip = FileAttributes.ReparsePoint,
                IgnoreInaccessible = true,
            };
            return new DirectoryInfo(folder).EnumerateFiles("*", options).Take(MostLookedAt).Where(f => f.Length >= bytes)
                .ToDictionary(f => Path.GetRelativePath(folder, f.FullName), f => (f.Length, f.LastWriteTimeUtc), StringComparer.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Recursively finds the files that match the remaining pattern segments.</summary>
    /// <param name="visited">Prevents repeated work: with several <c>**</c> segments, the same folder can be reached in many ways.</param>
    private static IEnumerable<LeftFile> Match(string folder, string before, ReadOnlyMemory<string> parts, HashSet<(string, int)> visited)
    {
        if (!visited.Add((before, parts.Length)))
            yield break;
        var part = parts.Span[0];
        var (isLast, isDeep) = (parts.Length == 1, part == KeptFile.AnyDepth);
        foreach (var file in isDeep ? Match(folder, before, parts[1..], visited) : [])
            yield return file;
        foreach (var name in KeptFile.IsPattern(part) ? Names(folder, part) : [part])
        {
            var path = Path.Combine(folder, name);
            if (isLast && Plain(path) is { } size)
                yield return new LeftFile(before + name, path, size);
            if (isLast || FactsOf(path) is not { IsFolder: true })
                continue;
            foreach (var file in Match(path, $"{before}{name}/", isDeep ? parts : parts[1..], visited))
                yield return file;
        }
    }

    private static IEnumerable<string> Names(string folder, string pattern)
    {
        try
        {
            var names = Directory.EnumerateFileSystemEntries(folder).Select(p => Path.GetFileName(p));
            return [.. names.Where(n => KeptFile.FitsPart(pattern, n)).Order(StringComparer.Ordinal)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static long? Plain(string path) => FactsOf(path) is { IsPlainFile: true } ? new FileInfo(path).Length : null;

    private static FileFacts? FactsOf(string path)
    {
        try
        {
            return FileFacts.Of(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return null;
        }
    }
}
