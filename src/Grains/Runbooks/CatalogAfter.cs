using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>A catalog as it will be when a commit is stored: its runbooks may use each other.</summary>
internal sealed class CatalogAfter(
    ImmutableSortedDictionary<string, CatalogEntry> newest,
    ImmutableDictionary<string, RunbookRetirement> retired,
    ImmutableDictionary<string, (RunbookDocument Document, string Problems)> outdated)
{
    /// <summary>New versions, in the order in which they were added.</summary>
    public List<RunbookDocument> Stored { get; } = [];

    /// <summary>Newest versions by id.</summary>
    public ImmutableSortedDictionary<string, CatalogEntry> Newest { get; private set; } = newest;

    /// <summary>Who retired which.</summary>
    public ImmutableDictionary<string, RunbookRetirement> Retired { get; } = retired;

    /// <summary>Those that today's rules cannot read.</summary>
    public ImmutableDictionary<string, (RunbookDocument Document, string Problems)> Outdated { get; private set; } = outdated;

    /// <summary>Those that others may use.</summary>
    public IUsableRunbooks Usable => new UsableCatalog(Newest, Retired, Outdated.Keys);

    /// <summary>Adds a new version.</summary>
    public void Add(CatalogEntry entry)
    {
        Stored.Add(entry.Document);
        Newest = Newest.SetItem(entry.Document.RunbookId, entry);
        Outdated = Outdated.Remove(entry.Document.RunbookId);
    }
}
