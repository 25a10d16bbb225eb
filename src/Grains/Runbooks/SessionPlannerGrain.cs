using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// Plans a tenant's runs on the silo that receives the request. Before each plan, one call to the catalog confirms that the cached runbook
/// and registries are current.
/// </summary>
[GrainType("sessionplanner"), StatelessWorker(maxLocalWorkers: 1), Reentrant]
internal sealed class SessionPlannerGrain : Grain, ISessionPlanner
{
    /// <summary>The runbook cache is cleared when it reaches this size.</summary>
    private const int MaxCachedRunbooks = 1024;

    private readonly Dictionary<string, CatalogEntry> _runbooks = new(StringComparer.Ordinal);

    private SessionPlanner Planner =>
        field ??= ActivatorUtilities.CreateInstance<SessionPlanner>(ServiceProvider, new TenantId(this.GetPrimaryKeyString()));

    private IPlanSource Catalog => field ??= GrainFactory.GetGrain<IPlanSource>(this.GetPrimaryKeyString());

    public async Task<PlanReply> PlanSessionAsync(PlanRequest request, CancellationToken cancellationToken = default)
    {
        using var scope = new PlanningScope(cancellationToken);
        if (request.Draft is not null) throw new ArgumentException("Only the runbook catalog can plan a draft.", nameof(request));
        if (request.Undo is not null)
            return await Planner.PlanUndoAsync(request, await Catalog.GetRegistryStampAsync());
        if (request.Command is not null) return await Planner.PlanCommandAsync(request, await Catalog.GetRegistryStampAsync());
        var found = await Catalog.FindRunbookToPlanAsync(request.RunbookId, request.TicketId, includeDocument: false);
        if (FindCachedRunbook(found.Key) is { } cached) return await Planner.PlanRunbookAsync(request, cached, found.RegistryStamp);
        if (found.Refusal is null) found = await Catalog.FindRunbookToPlanAsync(request.RunbookId, request.TicketId, includeDocument: true);
        if (found.Document is not { } document) return new() { Problems = [found.Refusal!] };

        // A concurrent request may have parsed this version in the meantime.
        var problems = "";
        if ((FindCachedRunbook(found.Key) ?? CatalogEntry.FromDocument(document, out problems)) is not { } entry)
            return new() { Problems = [CatalogEntry.CreateOutdatedRefusal(document.RunbookId, problems)] };
        if (_runbooks.Count >= MaxCachedRunbooks) _runbooks.Clear();
        _runbooks[document.RunbookId] = entry;
        return await Planner.PlanRunbookAsync(request, entry, found.RegistryStamp);
    }

    private CatalogEntry? FindCachedRunbook(RunbookVersionKey? key) =>
        key is not null && _runbooks.TryGetValue(key.RunbookId, out var entry) && RunbookVersionKey.FromDocument(entry.Document) == key
            ? entry
            : null;
}
