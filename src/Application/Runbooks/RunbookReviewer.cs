using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Collects the problems and warnings that an author sees after validating or saving a runbook.</summary>
public sealed class RunbookReviewer(IGrainFactory grains, IInputFileStore files, FolderIndexLoader scripts)
{
    public async Task<SavedRunbook> DescribeSavedAsync(TenantId tenant, PutRunbookReply reply, string text, string mediaType, CancellationToken token)
    {
        var document = reply.Document!;
        var warnings = FindRemarks(text, mediaType).Select(RunbookProblemFormatter.Format).ToList();
        warnings.AddRange(await PlaybookWarningFinder.FindAsync(files, tenant, document, token));
        warnings.AddRange(await scripts.ListWarningsAsync(tenant, document, token));
        if (reply.ShellWarning is { } shellWarning) warnings.Add(shellWarning);
        if (document.FollowsAuthor && !reply.Unchanged && RunbookLoader.LoadStored(document.CanonicalJson).Runbook is { } runbook)
            warnings.AddRange(AuthorDecisions.Describe(runbook));
        var uses = await RunbookDependencyVersions.LoadFromCatalogAsync(document, GetCatalog(tenant));
        var usedBy = reply.UsedBy.IsDefault ? [] : reply.UsedBy;
        return new(document.RunbookId, document.Version, document.Digest, reply.Unchanged, uses, usedBy, [.. warnings]);
    }

    /// <summary>Validates a runbook's source. It must contain an ID, unless the caller supplies one (<paramref name="hasId"/>).</summary>
    public async Task<RunbookValidation> ValidateAsync(TenantId tenant, string text, string mediaType, bool hasId)
    {
        var analysis = await GetCatalog(tenant).AnalyzeRunbookAsync(text, mediaType);
        var (problems, requirements) = analysis;
        problems = problems.AddRange(RunbookSecretScanner.FindInText(text));
        if (!hasId && RunbookLoader.FindMissingId(text, RunbookLoader.GetFormatForContentType(mediaType)) is { } missingId)
            problems = problems.Insert(0, missingId);
        var warnings = problems.IsEmpty ? await WorkerCapabilityChecker.GetMissingCapabilityWarningsAsync(grains, tenant, requirements) : [];
        var remarks = FindRemarks(text, mediaType);
        var lines = analysis.Lines.IsDefault ? [] : analysis.Lines;
        return new(problems.IsEmpty, problems, [.. warnings, .. remarks.Select(RunbookProblemFormatter.Format)], remarks, lines);
    }

    /// <summary>Returns warnings about bash syntax and assumptions about Markdown. They do not make the runbook invalid.</summary>
    private static ImmutableArray<RunbookProblem> FindRemarks(string text, string mediaType) =>
    [
        .. RunbookLoader.FindBashSyntax(text, RunbookLoader.GetFormatForContentType(mediaType)),
        .. RunbookLoader.FindHiddenFailures(text, RunbookLoader.GetFormatForContentType(mediaType)),
        .. MarkdownPlanReviewer.FindWarnings(text),
    ];

    private IRunbookCatalog GetCatalog(TenantId tenant) => grains.GetGrain<IRunbookCatalog>(tenant.Value);
}
