using System.ComponentModel;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>A file that a step left and that is to be kept.</summary>
/// <param name="Name">Its path in the step's folder.</param>
/// <param name="Path">Where it lies on this machine.</param>
/// <param name="Size">Bytes.</param>
internal sealed record LeftFile(string Name, string Path, long Size);

/// <summary>
/// Looks for files in the folder of a step, all of whose processes have ended. Links are never followed: a step could make them lead out of its
/// sandbox, to what only the worker may read.
/// </summary>
internal static class StepFolder
{
    private const int MostLookedAt = 20_000;

    /// <summary>The files that <c>keep</c> matches, each once, in the order of its patterns. Stops at one more than may be kept.</summary>
    internal static ImmutableArray<LeftFile> Find(string folder, ImmutableArray<string> keep) =>
    [
        .. keep.SelectMany(pattern => Match(folder, "", KeptFile.SplitPattern(pattern), [])).DistinctBy(f => f.Name).Take(KeptFile.MaxFiles + 1),
    ];

    /// <summary>Why files cannot be kept, whatever their size; null when they can.</summary>
    internal static string? ProblemOf(IReadOnlyCollection<LeftFile> files)
    {
        if (files.Count > KeptFile.MaxFiles)
            return $"more than {KeptFile.MaxFiles} files match the step's keep patterns. Combine them into one archive";
        return files.FirstOrDefault(f => !KeptFile.IsName(f.Name)) is { } file
            ? $"{JsonEncodedText.Encode(file.Name)} cannot be saved: an artifact name can have at most {KeptFile.MaxName} characters, and no "
                + "backslashes or control characters. Rename the file"
            : null;
    }

    /// <summary>Every plain file of at least so many bytes, with what tells a change of it. Of a huge folder only a part.</summary>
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

    /// <param name="visited">With several <c>**</c>, many ways lead to the same folder.</param>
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
