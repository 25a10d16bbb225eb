using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>The state that a catalog will have once a commit is stored. Runbooks in the same commit can use each other.</summary>
internal sealed class PendingCatalog(
    ImmutableSortedDictionary<string, CatalogEntry> newest,
    ImmutableDictionary<string, RunbookRetirement> retired,
    ImmutableDictionary<string, (RunbookDocument Document, string Problems)> outdated)
{
    /// <summary>New versions, in the order in which they were added.</summary>
    public List<RunbookDocument> NewVersions { get; } = [];

    /// <summary>The warnings about unedited scripts that get the default shell.</summary>
    public List<string> ShellWarnings { get; } = [];

    /// <summary>The latest version of each runbook, by ID.</summary>
    public ImmutableSortedDictionary<string, CatalogEntry> Newest { get; private set; } = newest;

    /// <summary>The retirement record of each retired runbook, by ID.</summary>
    public ImmutableDictionary<string, RunbookRetirement> Retired { get; } = retired;

    /// <summary>Stored runbooks that fail the current release's validation, by ID.</summary>
    public ImmutableDictionary<string, (RunbookDocument Document, string Problems)> Outdated { get; private set; } = outdated;

    /// <summary>The runbooks that other runbooks may use.</summary>
    public IUsedRunbookResolver Usable => new UsableRunbookCatalog(Newest, Retired, Outdated.Keys);

    public void AddVersion(CatalogEntry entry)
    {
        NewVersions.Add(entry.Document);
        Newest = Newest.SetItem(entry.Document.RunbookId, entry);
        Outdated = Outdated.Remove(entry.Document.RunbookId);
    }
}
