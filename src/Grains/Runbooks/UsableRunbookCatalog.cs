using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>The latest versions of the runbooks that can be started or used by others, which excludes retired and outdated ones.</summary>
internal sealed class UsableRunbookCatalog(
    ImmutableSortedDictionary<string, CatalogEntry> newest,
    ImmutableDictionary<string, RunbookRetirement> retired,
    IEnumerable<string> outdated
) : IUsedRunbookResolver
{
    public IEnumerable<string> Ids => newest.Keys.Where(id => !retired.ContainsKey(id));

    public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
    {
        problem = retired.TryGetValue(runbookId, out var retirement) ? retirement.FormatArchivedMessage(runbookId)
            : outdated.Contains(runbookId)
                ? $"{runbookId} was saved by an earlier release and is no longer valid. Fix it and save it again before you use it."
                : null;
        return problem is null && newest.TryGetValue(runbookId, out var entry) ? new(entry.Runbook, entry.Document.Version) : null;
    }
}
