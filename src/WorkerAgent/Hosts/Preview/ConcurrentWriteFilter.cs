using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Leaves content that a step does not touch out of its preview, so that other programs can keep writing to those files.</summary>
internal static class ConcurrentWriteFilter
{
    /// <summary>Removes the digests of such content from both states, and returns the files that the step only sets aside.</summary>
    internal static List<(string Source, string Destination)> IgnoreUntouchedContent(
        ImmutableArray<HostOperation> operations, Dictionary<string, HostFile> before, Dictionary<string, HostFile> after)
    {
        List<(string Source, string Destination)> renames = [];
        if (operations.Any(ReadsContent))
            return renames;
        foreach (var source in before.Keys.Where(path => before[path].Kind == HostFileKind.File).Order(StringComparer.Ordinal).ToList())
        {
            var destination = IsSameVersion(before[source], after[source]) ? source : FindSetAsidePath(source, before, after);
            if (destination is null || renames.Exists(rename => rename.Destination == destination))
                continue;
            before[source] = before[source] with { Digest = null };
            after[destination] = after[destination] with { Digest = null };
            if (destination != source)
                renames.Add((source, destination));
        }

        return renames;
    }

    /// <summary>Keeps what a rename does not explain: a new file under the old name, and a changed mode or owner.</summary>
    internal static List<(string Path, HostFile Before, HostFile After)> OmitRenames(
        List<(string Path, HostFile Before, HostFile After)> files, List<(string Source, string Destination)> renames)
    {
        var changes = files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        foreach (var (source, destination) in renames)
        {
            var original = changes[source].Before;
            changes[source] = changes[source] with { Before = HostFile.Absent };
            changes[destination] = changes[destination] with { Before = original };
            if (!changes[source].After.Exists)
                changes.Remove(source);
            if (changes[destination].After is { LostExtras: FileExtras.None } renamed && original.Matches(renamed))
                changes.Remove(destination);
        }

        return [.. files.Where(file => changes.ContainsKey(file.Path)).Select(file => changes[file.Path])];
    }

    private static bool ReadsContent(HostOperation operation) =>
        operation.Kind != HostOperationKind.Move && (operation.Source.Length > 0 || operation.Content is { Files: [_, ..] });

    private static bool IsSameVersion(HostFile before, HostFile after) =>
        after.Kind == HostFileKind.File && before.Inode == after.Inode && before.Stamp == after.Stamp;

    /// <summary>
    /// Finds the new name of a log, or of a file that only gains a suffix. Any other rename can put a file into effect, so its content is shown.
    /// </summary>
    private static string? FindSetAsidePath(string source, Dictionary<string, HostFile> before, Dictionary<string, HostFile> after)
    {
        const string LogDirectory = "/var/log/";
        var prefix = source.StartsWith(LogDirectory, StringComparison.Ordinal) ? LogDirectory : source;
        return after.Keys
            .Where(path => path.StartsWith(prefix, StringComparison.Ordinal) && IsSameVersion(before[source], after[path]))
            .Where(path => !before.GetValueOrDefault(path, HostFile.Absent).Exists)
            .Min(StringComparer.Ordinal);
    }
}
