using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>A stored runbook version together with its parsed model.</summary>
internal sealed record CatalogEntry(RunbookDocument Document, Runbook Runbook)
{
    /// <summary>
    /// Parses the stored canonical JSON, which was validated by the release that stored it. Returns null and sets
    /// <paramref name="problems"/> if the current release rejects it.
    /// </summary>
    internal static CatalogEntry? FromDocument(RunbookDocument document, out string problems)
    {
        var loaded = RunbookLoader.LoadStored(document.CanonicalJson);
        problems = string.Join("; ", loaded.Problems.Select(p => p.Message));
        return loaded.Runbook is { } runbook ? new(document, RunbookLoader.AddOptionalInputs(runbook, document)) : null;
    }

    /// <summary>Creates an entry for a runbook that is not stored, such as a draft or an ad hoc command.</summary>
    internal static CatalogEntry? FromUnsavedRunbook(Runbook? runbook, string text, DateTimeOffset now) => runbook is null ? null : new(
        new(runbook.RunbookId, 1, CanonicalRunbookSerializer.ComputeDigest(runbook), text, "application/yaml",
            CanonicalRunbookSerializer.ToJson(runbook), now, ""), runbook);

    internal bool IsMarkdown => RunbookLoader.IsMarkdown(Document.Source, Document.ContentType);

    internal RunbookSummary Summary => new(
        Document.RunbookId, Runbook.Title, Runbook.Owner, Document.Version, Document.Digest, Runbook.Environments,
        Runbook.EnumerateAllSteps().Count(), Document.CreatedAt, Document.CreatedBy)
    {
        Origin = Document.Origin,
        Tags = Runbook.Tags.IsEmpty ? null : Runbook.Tags,
        UsedRunbookIds = [.. Runbook.Uses.Select(use => use.RunbookId)],
        TargetKeys = NamedTargetFinder.ListKeys(Runbook),
        CredentialIds = [.. Runbook.EnumerateAllSteps().SelectMany(s => s.Step.Credentials).Select(c => c.Id).Distinct(StringComparer.Ordinal)],
    };

    internal static Refusal CreateOutdatedRefusal(string id, string problems) => Refusal.Create(
        ApiError.RunbookNotFound, $"{id} was saved by an earlier release and is no longer valid: {problems} Fix it and save it again.");

    internal static Refusal CreateNotFoundRefusal(string id) => Refusal.Create(ApiError.RunbookNotFound, $"Runbook {id} not found.");
}
