using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Finds the runbooks whose steps a saved runbook version includes, and the latest version of each.</summary>
public static class RunbookDependencyVersions
{
    /// <summary>Reads the included runbooks from the document's canonical JSON and looks up their latest versions in the catalog.</summary>
    public static async Task<ImmutableArray<RunbookUseView>> LoadFromCatalogAsync(RunbookDocument document, IRunbookCatalog catalog)
    {
        var uses = CanonicalRunbookSerializer.GetUsedRunbooks(document.CanonicalJson);
        if (uses.IsEmpty) return [];
        ImmutableArray<string> ids = [.. uses.Select(u => u.RunbookId).Distinct(StringComparer.Ordinal)];
        var summaries = await catalog.SearchRunbooksAsync(new RunbookQuery { Limit = ids.Length, Ids = ids });
        var latest = summaries.ToDictionary(r => r.RunbookId, r => (int?)r.Version, StringComparer.Ordinal);
        return [.. uses.Select(use => new RunbookUseView(use.RunbookId, use.Version, latest.GetValueOrDefault(use.RunbookId), use.Through))];
    }
}
