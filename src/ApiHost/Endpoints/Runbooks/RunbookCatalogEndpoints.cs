using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>One page of the runbook catalog. The total and the facets cover all matching runbooks.</summary>
/// <param name="Items">The runbooks on this page.</param>
/// <param name="NextCursor">The cursor of the next page, or null if this is the last page.</param>
/// <param name="Total">The number of matching runbooks.</param>
/// <param name="Tags">The most common tags.</param>
/// <param name="Owners">The most common owners.</param>
/// <param name="Folders">The most common folders. A runbook from a Git repository is in the folder <c>REPOSITORY/DIRECTORY</c>.</param>
internal sealed record CatalogPage(
    ImmutableArray<CatalogItem> Items, string? NextCursor, int Total, ImmutableArray<CatalogFacet> Tags, ImmutableArray<CatalogFacet> Owners,
    ImmutableArray<CatalogFacet> Folders);

/// <summary>A runbook and its recent runs.</summary>
/// <param name="Runbook">The latest version of the runbook.</param>
/// <param name="Activity">The recent runs, or null if the runbook has never run.</param>
internal sealed record CatalogItem(RunbookSummary Runbook, RunbookActivity? Activity);

/// <summary>A value that the catalog can be filtered by.</summary>
/// <param name="Value">The tag, owner or folder.</param>
/// <param name="Count">The number of matching runbooks that have this value.</param>
internal sealed record CatalogFacet(string Value, int Count);

/// <summary>Handles <c>GET /api/v1/runbook-catalog</c>, the runbook list for browsing.</summary>
internal sealed class RunbookCatalogEndpoints(
    IGrainFactory grains, IRunbookStatisticsReader statistics, EnvironmentAuthorizer scope, AccessMapProvider access, RunAuthorizer runs)
{
    private const int MaxFacets = 200;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/v1/runbook-catalog", BrowseCatalogAsync, new RouteDoc(
            "List runbooks with their last run and success rate, sorted by title. Search results are sorted by relevance")
        {
            ResponseType = typeof(CatalogPage),
            QueryParameters =
            [
                new("text", "Search titles, IDs, owners, tags, descriptions, step names and target host names for these words"),
                new("tag", "Filter by tag"), new("owner", "Filter by owner"), new("folder", "Filter by folder, including its subfolders"),
                new("retired", "Set to true to list archived runbooks", Schema: QueryParameterDoc.BooleanSchema),
                .. QueryParameterDoc.PagingParameters,
            ],
        }).RequireAuthorization(AccessPolicies.Read);

    private async Task BrowseCatalogAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (tag, owner, folder, limit) = (query.ReadText("tag"), query.ReadText("owner"), query.ReadText("folder"), query.Limit);
        var search = new RunbookQuery { Limit = int.MaxValue, Text = query.ReadText("text"), Retired = query.GetBoolean("retired") };
        if (!int.TryParse(query.Cursor ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
            query.Fail<string>("cursor", "must be the next_cursor value of the previous page");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var isSearch = !string.IsNullOrWhiteSpace(search.Text);
        var found = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value)
            .SearchRunbooksAsync(search with { BestFirst = isSearch });
        var map = await access.GetMapAsync(actor.Tenant);
        var matches = found
            .Where(r => map.CanRead(actor, r))
            .Where(r => (tag is null || r.Tags?.Contains(tag) == true) && (owner is null || r.Owner == owner)
                && (folder is null || ListFolders(r).Contains(folder, StringComparer.Ordinal)))
            .OrderBy(r => isSearch ? "" : r.Title, StringComparer.OrdinalIgnoreCase).ToList();
        var page = matches.Skip(offset).Take(limit).ToList();
        var visible = await runs.ListVisibleScopesAsync(actor, context.RequestAborted);
        var activity = await statistics.GetActivityAsync(
            actor.Tenant, [.. page.Select(r => r.RunbookId)], scope.GetReadableEnvironments(actor), visible, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new CatalogPage(
            [.. page.Select(r => new CatalogItem(r, activity.GetValueOrDefault(r.RunbookId)))],
            matches.Count - offset > limit ? (offset + limit).ToString(CultureInfo.InvariantCulture) : null,
            matches.Count,
            CountValues(matches.SelectMany(r => r.Tags ?? [])),
            CountValues(matches.Select(r => r.Owner).OfType<string>()),
            CountValues(matches.SelectMany(ListFolders))));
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
