using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sources;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>A tenant's runbook catalog. Keeps the latest versions in memory.</summary>
[GrainType("runbookcatalog")]
internal sealed partial class RunbookCatalogGrain(
    IRunbookStore store,
    IPlanThreads threads,
    TimeProvider time,
    ILogger<RunbookCatalogGrain> log,
    InventoryDirectory inventory,
    AccessMapProvider access,
    IInputFileStore files,
    ISourceDirectory sources
) : Grain, IRunbookCatalog, IPlanSource
{
    private ImmutableSortedDictionary<string, CatalogEntry> _latest = ImmutableSortedDictionary.Create<string, CatalogEntry>(StringComparer.Ordinal);

    // Runbooks stored by another release that fail this release's validation. They cannot start until they are saved again. Other runbooks
    // are unaffected.
    private ImmutableDictionary<string, (RunbookDocument Document, string Problems)> _outdated = ImmutableDictionary.Create<
        string,
        (RunbookDocument, string)
    >(StringComparer.Ordinal);

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _retired = _retired.AddRange(await store.ListRetirementsAsync(Tenant));
        foreach (var document in await store.ListLatestVersionsAsync(Tenant))
        {
            if (CatalogEntry.FromDocument(document, out var problems) is { } entry)
            {
                _latest = _latest.SetItem(document.RunbookId, entry);
                foreach (var (path, problem) in StepConditionDomainResolver.ListImpossibleConditions(entry.Runbook))
                    LogImpossibleCondition(Tenant.Value, document.RunbookId, path, problem);
                continue;
            }

            _outdated = _outdated.SetItem(document.RunbookId, (document, problems));
            LogOutdatedRunbook(Tenant.Value, document.RunbookId, document.Version, problems);
        }
    }

    public Task<ImmutableArray<RunbookSummary>> ListRunbooksAsync() => SearchRunbooksAsync(new RunbookQuery { Limit = int.MaxValue });

    public async Task<RunbookDocument?> GetRunbookAsync(string runbookId, int? version)
    {
        var newest = FindLatestDocument(runbookId);
        if (newest is null) return null;
        return version is null || version == newest.Version ? newest : await store.LoadVersionAsync(Tenant, runbookId, version);
    }

    public Task<ImmutableArray<RunbookProblem>> ValidateRunbookAsync(string text, string contentType) =>
        Task.FromResult<ImmutableArray<RunbookProblem>>(
            [.. RunbookLoader.Load(text, RunbookLoader.GetFormatForContentType(contentType), Usable, RunbookIds.Unnamed).Problems]);

    public async Task<RunbookCheck> AnalyzeRunbookAsync(string text, string contentType)
    {
        var loaded = RunbookLoader.Load(text, RunbookLoader.GetFormatForContentType(contentType), Usable, RunbookIds.Unnamed);
        ImmutableArray<string> needs = loaded.Runbook is { } runbook ? [.. WorkerCapabilityResolver.GetRequiredCapabilities(runbook)] : [];
        return new([.. loaded.Problems, .. await ListRestrictionsAsync(loaded)], needs) { Lines = loaded.StepLines };
    }

    public async Task<PutRunbookReply> SaveRunbookAsync(PutRunbook command)
    {
        var loaded = RunbookLoader.Load(command.Text, RunbookLoader.GetFormatForContentType(command.ContentType), Usable, command.RunbookId);
        if (loaded.Runbook is not { } runbook)
            return CreateRefusedReply([.. loaded.Problems], null);
        if (runbook.RunbookId != command.RunbookId)
            return CreateRefusedReply(
                [new(1, 1, "runbook_id", $"The runbook_id in the document ({runbook.RunbookId}) does not match the ID in the "
                    + $"URL ({command.RunbookId}).")],
                null
            );

        if (command.IsTeamEdit
            && TeamEditRules.Check(await access.GetMapAsync(Tenant), command.Actor, runbook, inventory.GetSnapshot(Tenant)) is { } forbidden)
            return CreateRefusedReply([], forbidden);
        var current = FindLatestDocument(command.RunbookId);
        (runbook, var folderRefusal) = await ResolveFoldersAsync(runbook, command.Folders);
        if (folderRefusal is not null) return CreateRefusedReply([], folderRefusal);
        if (command.IsCreateOnly && current is not null) return CreateRefusedReply([], command.CreateExistsRefusal());
        if (command.IfMatch is { } ifMatch && ifMatch != "*" && ifMatch.Trim('"') != current?.Digest)
            return CreateRefusedReply([], Refusal.Create(ApiError.VersionConflict, current is null
                ? "The runbook does not exist yet. Omit If-Match to create it."
                : $"The runbook has changed: the latest version is {current.Version} (digest {current.Digest}). Reload it and try again."));
        var edit = new RunbookEdit(runbook, command.Text, _latest.GetValueOrDefault(command.RunbookId), command.GrantedDigests);
        var takesOver = command.ShouldReplace && command.NamingFile != current?.NamingFile;
        if (edit.IsUnchanged && !takesOver)
            return CreateStoredReply(current!, isNew: false, isUnchanged: true);
        if ((RefuseIfSynced(current) ?? NamingFileRules.CheckUpload(command, current)) is { } conflict) return CreateRefusedReply([], conflict);
        if (await ListRestrictionsAsync(loaded) is [_, ..] restrictions) return CreateRefusedReply(restrictions, null);
        if (command.MustKeepGrants && GrantCoverage.RefuseEdit(edit.EndedGrants) is { } warning)
            return CreateRefusedReply([], warning with { Detail = $"{warning.Detail} {edit.DescribeShellChange()}".TrimEnd() });
        var reply = await StoreNewVersionAsync(command, edit.Runbook, CanonicalRunbookSerializer.ComputeDigest(edit.Runbook), current);
        return reply with { ShellWarning = edit.DescribeSavedShellChange() };
    }

    private async Task<PutRunbookReply> StoreNewVersionAsync(PutRunbook command, Runbook runbook, string digest, RunbookDocument? current)
    {
        var now = time.GetUtcNow();
        var document = new RunbookDocument(
            runbook.RunbookId,
            (current?.Version ?? 0) + 1,
            digest,
            command.Text,
            command.ContentType,
            CanonicalRunbookSerializer.ToJson(runbook),
            now,
            command.Actor.Subject)
        {
            AllowsStandardProfile = await Planner.AllowsStandardProfileAsync(runbook, current, RegistryStamp),
            FollowsAuthor = await Planner.FollowsAuthorAsync(runbook, current, RegistryStamp),
            PredatesV1 = current?.Digest == digest && current.PredatesV1,
            NamingFile = NamingFileRules.SelectForNewVersion(command, current),
        };
        var audit = new AuditEntry(
            now,
            command.Actor.Subject,
            Tenant,
            "runbook.put",
            $"{document.RunbookId}@{document.Version}",
            "ok",
            command.Actor.Ip,
            command.TraceId,
            digest
        );
        switch (await store.AddVersionAsync(Tenant, document, audit, command.Accepts))
        {
            case AppendOutcome.Committed:
                _latest = _latest.SetItem(document.RunbookId, new(document, runbook));
                _outdated = _outdated.Remove(document.RunbookId);
                return CreateStoredReply(document, isNew: current is null, isUnchanged: false);
            case AppendOutcome.Conflict:
                DeactivateOnIdle();
                return CreateRefusedReply(
                    [], Refusal.Create(ApiError.VersionConflict,
                        "Someone else saved a new version at the same time. Reload the runbook and try again."));
            default:
                return CreateRefusedReply(
                    [], Refusal.Create(ApiError.Unavailable, "Could not save the runbook to the database. Nothing was changed. Try again."));
        }
    }

    private RunbookDocument? FindLatestDocument(string id) => _latest.GetValueOrDefault(id)?.Document ?? _outdated.GetValueOrDefault(id).Document;

    [LoggerMessage(
        2151,
        LogLevel.Warning,
        "Tenant {TenantId}: runbook {RunbookId} version {Version} was saved by an earlier release and is no longer valid: {Problems}"
    )]
    private partial void LogOutdatedRunbook(string tenantId, string runbookId, int version, string problems);

    [LoggerMessage(2152, LogLevel.Warning, "Tenant {TenantId}: runbook {RunbookId} is still usable but has an invalid condition ({Field}): {Problem}")]
    private partial void LogImpossibleCondition(string tenantId, string runbookId, string field, string problem);

    private PutRunbookReply CreateStoredReply(RunbookDocument document, bool isNew, bool isUnchanged) =>
        new(document, isNew, isUnchanged, [], null) { UsedBy = ListDependentRunbooks(document.RunbookId, document.Version) };

    private static PutRunbookReply CreateRefusedReply(ImmutableArray<RunbookProblem> problems, Refusal? refusal) =>
        new(null, false, false, problems, refusal);
}
