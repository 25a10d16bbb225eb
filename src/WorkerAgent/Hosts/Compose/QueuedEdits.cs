using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Hosts.Inspections;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>The files that will have changed by the time that Compose reads them.</summary>
/// <param name="Files">The new content by path. Null removes the file.</param>
/// <param name="IsPrivate">Whether the requester must not learn anything from the content.</param>
internal sealed partial record QueuedEdits(Dictionary<string, byte[]?> Files, bool IsPrivate)
{
    private const int MaxBytes = 1024 * 1024;

    /// <summary>Returns null if the result of the edits is unknown, or must not appear in the list.</summary>
    internal static QueuedEdits? Find(HostReport report, InspectedDiff? diff, bool isListPrivate)
    {
        if (diff is not { Preview: { After: { } after, OmitsEarlierStep: false } } || (diff.IsPrivate && !isListPrivate))
            return null;
        var present = report.GetFiles("current");
        if (after.Any(file => ReplacesDirectory(present, file.Key, file.Value)))
            return null;
        var changed = after.Where(file => IsChanged(present.GetValueOrDefault(file.Key, HostFile.Absent), file.Value)).ToList();
        if (changed.Exists(file => file.Value is { Exists: true, Content: null }) || changed.Sum(file => file.Value.Content?.Length) > MaxBytes)
            return null;
        return new(changed.ToDictionary(file => file.Key, file => file.Value.Content, StringComparer.Ordinal), diff.IsPrivate);
    }

    internal IEnumerable<string> FormatRequests() => Files.Select(
        file => $"file {Convert.ToBase64String(Encoding.UTF8.GetBytes(file.Key))} {(file.Value is null ? "-" : Convert.ToBase64String(file.Value))}");

    /// <summary>
    /// Returns whether an image's name may carry a secret to the requester or to their registry, as <c>image: example.org/${PASSWORD}</c> would.
    /// </summary>
    /// <param name="typed">The commands of the run.</param>
    internal bool MayRevealValues(ComposeProject project, string typed)
    {
        if (Files.Count == 0)
            return false;
        var local = project.GetLines("local").SelectMany(line => line).ToHashSet(StringComparer.Ordinal);
        var images = project.Services.Select(project.GetImage);
        // Only approvers see the tag, and only a repository that the host already uses receives it.
        if (IsPrivate)
            return images.Select(ImageStore.GetRepository).Any(name => !local.Contains(name) && !typed.Contains(name, StringComparison.Ordinal));
        var texts = Files.Values.Select(content => Encoding.UTF8.GetString(content ?? [])).Concat(local).Append(typed);
        return images.SelectMany(SplitWords).Except(texts.SelectMany(SplitWords), StringComparer.Ordinal).Any();
    }

    /// <summary>The report has only the files that commands name, so it lacks the content of a directory that moves.</summary>
    private static bool ReplacesDirectory(Dictionary<string, HostFile> present, string path, HostFile after) =>
        present.GetValueOrDefault(path) is { Kind: HostFileKind.Directory } directory
        && (after.Kind != HostFileKind.Directory || after.Inode != directory.Inode);

    private static bool IsChanged(HostFile present, HostFile after) =>
        after.Kind != HostFileKind.Directory && (present.Kind, present.Digest) != (after.Kind, after.Digest);

    private static IEnumerable<string> SplitWords(string text) => WordRegex().Matches(text).Select(match => match.Value);

    [GeneratedRegex("[A-Za-z0-9]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex WordRegex();
}
