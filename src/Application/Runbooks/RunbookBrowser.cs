using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>The words and facets by which the catalog is filtered. Null matches every runbook.</summary>
public sealed record CatalogFilter(string? Text, string? Tag, string? Owner, string? Folder, bool IsRetired);

/// <summary>Searches the runbooks that a caller may read.</summary>
public sealed class RunbookBrowser(
    IGrainFactory grains, IRunbookStatisticsReader statistics, ServiceAccountAuthorizer limits, AccessMapProvider access, RunAuthorizer runs)
{
    private const int MaxFacets = 200;

    public async Task<ImmutableArray<RunbookSummary>> SearchAsync(Actor actor, RunbookQuery query)
    {
        var map = await access.GetMapAsync(actor.Tenant);
        var unfiltered = map.Rules.IsEmpty ? query : query with { Limit = int.MaxValue };
        var found = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).SearchRunbooksAsync(unfiltered);
        return [.. found.Where(runbook => map.CanRead(actor, runbook)).Take(query.Limit)];
    }

    /// <summary>Returns one page of the catalog, sorted by relevance for a search, and otherwise by title.</summary>
    public async Task<CatalogPage> BrowseAsync(Actor actor, CatalogFilter filter, int offset, int limit, CancellationToken cancellationToken)
    {
        var isSearch = !string.IsNullOrWhiteSpace(filter.Text);
        var found = await SearchAsync(actor, new() { Limit = int.MaxValue, Text = filter.Text, Retired = filter.IsRetired, BestFirst = isSearch });
        var matches = found
            .Where(r => filter.Tag is null || r.Tags?.Contains(filter.Tag) == true)
            .Where(r => filter.Owner is null || r.Owner == filter.Owner)
            .Where(r => filter.Folder is null || ListFolders(r).Contains(filter.Folder, StringComparer.Ordinal))
            .OrderBy(r => isSearch ? "" : r.Title, StringComparer.OrdinalIgnoreCase).ToList();
        var page = matches.Skip(offset).Take(limit).ToList();
        var environments = Enum.GetValues<TargetEnvironment>().Where(environment => limits.CanViewEnvironment(actor, environment));
        var visible = await runs.ListVisibleScopesAsync(actor, cancellationToken);
        var activity = await statistics.GetActivityAsync(
            actor.Tenant, [.. page.Select(r => r.RunbookId)], [.. environments], visible, cancellationToken);
        return new(
            [.. page.Select(r => new CatalogItem(r, activity.GetValueOrDefault(r.RunbookId)))],
            matches.Count - offset > limit ? (offset + limit).ToString(CultureInfo.InvariantCulture) : null,
            matches.Count,
            CountValues(matches.SelectMany(r => r.Tags ?? [])),
            CountValues(matches.Select(r => r.Owner).OfType<string>()),
            CountValues(matches.SelectMany(ListFolders)));
    }

    // Returns the runbook's folder and all of its parents.
    private static IEnumerable<string> ListFolders(RunbookSummary runbook)
    {
        var path = runbook.Origin is { } origin ? $"{origin.Source}/{origin.Path}" : "";
        return path.Index().Where(c => c.Item == '/').Select(c => path[..c.Index]);
    }

    private static ImmutableArray<CatalogFacet> CountValues(IEnumerable<string> values) =>
    [
        .. values.CountBy(value => value, StringComparer.Ordinal).OrderByDescending(c => c.Value).Take(MaxFacets)
            .OrderBy(c => c.Key, StringComparer.OrdinalIgnoreCase).Select(c => new CatalogFacet(c.Key, c.Value)),
    ];
}
