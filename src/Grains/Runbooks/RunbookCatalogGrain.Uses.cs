namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Runbooks that use others.</summary>
internal sealed partial class RunbookCatalogGrain
{
    private UsableCatalog Usable => new(_newest, _retired, _outdated.Keys);

    /// <summary>The runbooks that may start and use this one directly, but for those that hold the steps of the given version.</summary>
    private ImmutableArray<string> UsersOf(string runbookId, int? version) =>
    [
        .. _newest.Values
            .Where(e => !_retired.ContainsKey(e.Document.RunbookId))
            .Where(e => e.Runbook.Uses.Any(u => u.RunbookId == runbookId && u.Through.IsEmpty && u.Version != version))
            .Select(e => "runbook " + e.Document.RunbookId),
    ];
}
