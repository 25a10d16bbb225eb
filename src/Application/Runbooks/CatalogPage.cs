using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>One page of the runbook catalog. The total and the facets cover all matching runbooks.</summary>
/// <param name="Items">The runbooks on this page.</param>
/// <param name="NextCursor">The cursor of the next page, or null if this is the last page.</param>
/// <param name="Total">The number of matching runbooks.</param>
/// <param name="Tags">The most common tags.</param>
/// <param name="Owners">The most common owners.</param>
/// <param name="Folders">The most common folders. A runbook from a Git repository is in the folder <c>REPOSITORY/DIRECTORY</c>.</param>
public sealed record CatalogPage(
    ImmutableArray<CatalogItem> Items, string? NextCursor, int Total, ImmutableArray<CatalogFacet> Tags, ImmutableArray<CatalogFacet> Owners,
    ImmutableArray<CatalogFacet> Folders);

/// <summary>A runbook and its recent runs.</summary>
/// <param name="Runbook">The latest version of the runbook.</param>
/// <param name="Activity">The recent runs, or null if the runbook has never run.</param>
public sealed record CatalogItem(RunbookSummary Runbook, RunbookActivity? Activity);

/// <summary>A value that the catalog can be filtered by.</summary>
/// <param name="Value">The tag, owner or folder.</param>
/// <param name="Count">The number of matching runbooks that have this value.</param>
public sealed record CatalogFacet(string Value, int Count);
