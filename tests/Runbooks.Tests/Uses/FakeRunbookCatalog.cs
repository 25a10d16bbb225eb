using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Runbooks.Tests.Uses;

/// <summary>
/// An in-memory catalog of runbooks that other runbooks can include. Like the real catalog, it keeps only the canonical form of each
/// runbook.
/// </summary>
internal sealed class FakeRunbookCatalog : IUsedRunbookResolver
{
    private readonly Dictionary<string, VersionedRunbook> _stored = new(StringComparer.Ordinal);

    public IEnumerable<string> Ids => _stored.Keys;

    public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
    {
        problem = null;
        return _stored.GetValueOrDefault(runbookId);
    }

    /// <summary>Stores a runbook as its latest version.</summary>
    public Runbook StoreRunbook(string yaml)
    {
        var loaded = RunbookLoader.Load(yaml, usableRunbooks: this);
        loaded.Problems.ShouldBeEmpty();
        var stored = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(loaded.Runbook!));
        stored.Problems.ShouldBeEmpty();
        CanonicalRunbookSerializer.ComputeDigest(stored.Runbook!).ShouldBe(CanonicalRunbookSerializer.ComputeDigest(loaded.Runbook!));
        var id = stored.Runbook!.RunbookId;
        _stored[id] = new(stored.Runbook, (_stored.GetValueOrDefault(id)?.Version ?? 0) + 1);
        return stored.Runbook;
    }
}
