using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The endpoints that list and get runbooks.</summary>
internal sealed class RunbookEndpoints(
    IGrainFactory grains, RunbookBrowser browser, ISourceDirectory sources, IInputFileStore files, FolderIndexLoader scripts)
{
    public static readonly Refusal NotFound = Refusal.Create(ApiError.RunbookNotFound, "The runbook or version was not found.");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("/runbooks", ListAsync).WithSummary("List the latest version of each runbook, sorted by ID");
        group.MapGet("/runbooks/{id}", GetAsync).WithSummary("Get a runbook version (default: the latest)").ProducesErrors(ApiError.RunbookNotFound);
        group.MapGet("/runbook-catalog", BrowseAsync)
            .WithSummary("List runbooks with their last run and success rate, sorted by title. Search results are sorted by relevance");
    }

    private async Task<ApiResult<Page<RunbookSummary>>> ListAsync(Query<RunbookListQuery> query, ApiCaller caller)
    {
        var request = query.Value;
        var search = new RunbookQuery
        {
            Limit = request.Limit,
            Text = request.Text,
            Retired = request.Retired,
            Ids = [.. request.Id.Select(id => RunbookIds.Normalize(id))],
        };
        if (request.Order == "best")
            return new Page<RunbookSummary>(await browser.SearchAsync(caller.Actor, search with { BestFirst = true }), null);
        return await PaginationHelper.ReadPageAsync(async () =>
        {
            // One extra item shows whether there is a next page.
            var next = search with { After = PaginationHelper.DecodeCursor(request.Cursor), Limit = request.Limit + 1 };
            return PaginationHelper.CreatePage(await browser.SearchAsync(caller.Actor, next), r => r.RunbookId, request.Limit, request.Cursor);
        });
    }

    private async Task<ApiResult<CatalogPage>> BrowseAsync(Query<RunbookCatalogQuery> query, ApiCaller caller, CancellationToken token)
    {
        var request = query.Value;
        var filter = new CatalogFilter(request.Text, request.Tag, request.Owner, request.Folder, request.Retired);
        return await browser.BrowseAsync(caller.Actor, filter, request.ParseOffset()!.Value, request.Limit, token);
    }

    private async Task<ApiResult<RunbookVersion>> GetAsync(string id, Query<RunbookVersionQuery> query, ApiCaller caller, HttpContext context)
    {
        var catalog = grains.GetGrain<IRunbookCatalog>(caller.Tenant.Value);
        if (await catalog.GetRunbookAsync(RunbookIds.Normalize(id), query.Value.Version) is not { } document) return NotFound;
        var retirement = await catalog.GetRetirementAsync(document.RunbookId);
        var uses = await RunbookDependencyVersions.LoadFromCatalogAsync(document, catalog);
        var warnings = await PlaybookWarningFinder.FindAsync(files, caller.Tenant, document, context.RequestAborted);
        var scriptWarnings = await scripts.ListWarningsAsync(caller.Tenant, document, context.RequestAborted);
        context.Response.Headers.ETag = $"\"{document.Digest}\"";
        return new RunbookVersion
        {
            RunbookId = document.RunbookId,
            Version = document.Version,
            Digest = document.Digest,
            Retired = retirement,
            ContentType = document.ContentType,
            Source = document.Source,
            Runbook = document.CanonicalJson,
            Uses = uses,
            Warnings = [.. warnings],
            ScriptWarnings = scriptWarnings.Count == 0 ? default : [.. scriptWarnings],
            Origin = document.Origin,
            FollowsSource = document.Origin is { } origin ? sources.GetItems(caller.Tenant).ContainsKey(origin.Source) : null,
            CreatedAt = document.CreatedAt,
            CreatedBy = document.CreatedBy,
        };
    }
}
