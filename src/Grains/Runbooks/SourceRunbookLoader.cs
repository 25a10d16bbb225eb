using System.Runtime.CompilerServices;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Loads the runbook versions that a plan's steps come from, so that their requirements can be applied.</summary>
internal sealed class SourceRunbookLoader(TenantId tenant, IRunbookStore store, IPlanThreads threads)
{
    private readonly ConditionalWeakTable<CatalogEntry, Runbook> _marked = [];

    public async ValueTask<Runbook> MarkUsedStepsAsync(CatalogEntry entry)
    {
        if (entry.Runbook.Uses.IsEmpty) return entry.Runbook;
        if (_marked.TryGetValue(entry, out var cached)) return cached;

        var versions = new List<RunbookDocument>();
        foreach (var use in entry.Runbook.Uses.DistinctBy(use => (use.RunbookId, use.Version)))
        {
            if (await store.LoadVersionAsync(tenant, use.RunbookId, use.Version) is { } document) versions.Add(document);
        }

        var marked = await threads.RunAsync(tenant, () => new UsedStepTracer(entry.Runbook, versions).MarkSteps(entry.Document));
        _marked.AddOrUpdate(entry, marked);
        return marked;
    }

    public async Task<UndoableChanges> AddOwnerAsync(UndoableChanges changes)
    {
        var owned = new Dictionary<SourceRunbook, SourceRunbook>();
        foreach (var source in changes.Parts.SelectMany(part => part.Runbooks).Distinct())
            owned[source] = await AddOwnerAsync(source);
        var parts = changes.Parts.Select(part => part with { Runbooks = [.. part.Runbooks.Select(source => owned[source])] });
        return changes with { Parts = [.. parts] };
    }

    private async Task<SourceRunbook> AddOwnerAsync(SourceRunbook source)
    {
        var document = await store.LoadVersionAsync(tenant, source.RunbookId, source.Version);
        if (document is null) return source with { Owner = "" };

        var entry = await threads.RunAsync(tenant, () => CatalogEntry.FromDocument(document, out _));
        return entry is null ? source : source with { Owner = entry.Runbook.Owner ?? "" };
    }
}
