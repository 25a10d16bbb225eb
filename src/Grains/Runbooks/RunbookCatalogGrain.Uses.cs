using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Tracks which runbooks use other runbooks.</summary>
internal sealed partial class RunbookCatalogGrain
{
    private UsableRunbookCatalog Usable => new(_latest, _retired, _outdated.Keys);

    /// <summary>Lists the active runbooks that directly use this runbook, excluding those that already embed the given version.</summary>
    private ImmutableArray<string> ListDependentRunbooks(string runbookId, int? version) =>
    [
        .. _latest.Values
            .Where(e => !_retired.ContainsKey(e.Document.RunbookId))
            .Where(e => e.Runbook.Uses.Any(u => u.RunbookId == runbookId && u.Through.IsEmpty && u.Version != version))
            .Select(e => PhraseFallback.RunbookReference + e.Document.RunbookId),
    ];
}
