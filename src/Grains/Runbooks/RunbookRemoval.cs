using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Determines why synced runbooks are absent from a commit, and whether they may be archived.</summary>
/// <param name="documents">The source's active runbooks that were not read from the commit.</param>
internal sealed class RunbookRemoval(TakeRunbooks command, IEnumerable<RunbookDocument> documents)
{
    private readonly Dictionary<string, string> _pathsById = documents.DistinctBy(d => d.RunbookId, StringComparer.Ordinal)
        .ToDictionary(d => d.RunbookId, d => d.Origin!.Path, StringComparer.Ordinal);

    private readonly HashSet<string> _readPaths = command.Files.Select(f => f.Path).ToHashSet(StringComparer.Ordinal);

    public ImmutableArray<string> RunbookIds => [.. _pathsById.Keys.Order(StringComparer.Ordinal)];

    private string ShortCommitId => command.Commit[..RunbookOrigin.ShortHashLength];

    /// <summary>Returns a problem for each runbook whose file was skipped instead of deleted.</summary>
    public IEnumerable<FileProblem> FindUnreadFiles()
    {
        var unreadPaths = (command.UnreadPaths ?? []).ToHashSet(StringComparer.Ordinal);
        foreach (var (id, path) in _pathsById)
        {
            for (var current = path; !string.IsNullOrEmpty(current); current = Path.GetDirectoryName(current))
            {
                if (!unreadPaths.Contains(current)) continue;
                yield return new(
                    path, 1, 1,
                    $"{id} is synced from this file, but no runbook can be read from {current}. Fix that file or folder. To archive the runbook instead, delete the file or folder.");
            }
        }
    }

    /// <summary>Returns the reason for archiving one runbook.</summary>
    public string GetReason(string runbookId)
    {
        var path = _pathsById[runbookId];
        if (_readPaths.Contains(path)) return $"its file has a different runbook ID in commit {ShortCommitId}";
        return command.Folder is { Length: > 0 } folder && !path.StartsWith(folder + "/", StringComparison.Ordinal)
            ? $"its file is outside the synced folder {folder}"
            : $"its file was removed in commit {ShortCommitId}";
    }

    /// <summary>Returns a reason that is true for all of the runbooks.</summary>
    public string GetCommonReason() => _pathsById.Keys.Select(GetReason).Distinct(StringComparer.Ordinal).ToList() is [var reason]
        ? reason
        : $"it is not defined in commit {ShortCommitId}";
}
