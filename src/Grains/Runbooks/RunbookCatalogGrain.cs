using Cavra.Actors.Application.Clock;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>A tenant's runbook catalog. Keeps the latest versions in memory and caches the plans compiled from them.</summary>
[GrainType("runbookcatalog")]
internal sealed partial class RunbookCatalogGrain(
    IRunbookStore store,
    PolicyDataProvider policy,
    ISubjectDirectory subjects,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    IPlanThreads threads,
    TimeProvider time,
    ILogger<RunbookCatalogGrain> log,
    IExternalPolicyEngine? secondEvaluator = null,
    IRegistryDirectory<InventoryHost>? hosts = null,
    IInputFileStore? files = null,
    IClusterFormat? format = null,
    WallClock? clock = null,
    IOnCallDirectory? onCall = null,
    IChangeRecordReader? changes = null,
    ISourceDirectory? sources = null,
    IRegistryDirectory<KubernetesCluster>? kubeClusters = null
) : Grain, IRunbookCatalog
{
    private static readonly ImmutableArray<string> RegistryProblemCodes = [ApiError.UnknownCredential, ApiError.CredentialScope,
        ApiError.HostsInvalid, ApiError.KubeClusterInvalid];

    // Replace this cache instead of clearing it, so that an in-flight request cannot add a plan built from outdated hosts or credentials.
    private PlanCache _plans = new();
    private ImmutableDictionary<string, KnownCredential> _credentials = ImmutableDictionary<string, KnownCredential>.Empty;
    private long _credentialsVersion = -1;
    private IReadOnlyDictionary<string, InventoryHost> _hosts = ImmutableDictionary<string, InventoryHost>.Empty;
    private IReadOnlyDictionary<string, KubernetesCluster> _kubeClusters = ImmutableDictionary<string, KubernetesCluster>.Empty;
    private (long? Hosts, long? KubeClusters) _inventoryVersion;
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
            [.. RunbookLoader.Load(text, RunbookLoader.GetFormatForContentType(contentType), Usable).Problems]);

    public Task<RunbookCheck> AnalyzeRunbookAsync(string text, string contentType)
    {
        var loaded = RunbookLoader.Load(text, RunbookLoader.GetFormatForContentType(contentType), Usable);
        ImmutableArray<string> needs = loaded.Runbook is { } runbook ? [.. WorkerCapabilityResolver.GetRequiredCapabilities(runbook)] : [];
        return Task.FromResult(new RunbookCheck([.. loaded.Problems], needs) { Lines = loaded.StepLines });
    }

    public async Task<PutRunbookReply> SaveRunbookAsync(PutRunbook command)
    {
        var loaded = RunbookLoader.Load(command.Text, RunbookLoader.GetFormatForContentType(command.ContentType), Usable);
        if (loaded.Runbook is not { } runbook)
            return CreateRefusedReply([.. loaded.Problems], null);
        if (runbook.RunbookId != command.RunbookId)
            return CreateRefusedReply(
                [new(1, 1, "runbook_id", $"The runbook_id in the document ({runbook.RunbookId}) does not match the ID in the "
                    + $"URL ({command.RunbookId}).")],
                null
            );

        var current = FindLatestDocument(command.RunbookId);
        (runbook, var folderRefusal) = await ResolveFoldersAsync(runbook, command.Folders);
        if (folderRefusal is not null) return CreateRefusedReply([], folderRefusal);
        if (command.IfMatch is { } ifMatch && ifMatch != "*" && ifMatch.Trim('"') != current?.Digest)
            return CreateRefusedReply([], Refusal.Create(ApiError.VersionConflict, current is null
                ? "The runbook does not exist yet. Omit If-Match to create it."
                : $"The runbook has changed: the latest version is {current.Version} (digest {current.Digest}). Reload it and try again."));
        var digest = CanonicalRunbookSerializer.ComputeDigest(runbook);
        if (current?.Digest == digest) return CreateStoredReply(current, isNew: false, isUnchanged: true);
        var syncRefusal = RefuseIfSynced(current);
        if (syncRefusal is not null) return CreateRefusedReply([], syncRefusal);
        if (format is not null && loaded.RequiredFormat.Level > format.Level)
            return CreateRefusedReply([], CatalogEntry.CreateFormatTooNewRefusal(loaded.RequiredFormat, format.Level));
        return await StoreNewVersionAsync(command, runbook, digest, current);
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
            command.Actor.Subject
        );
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

    public async Task<PlanReply> PlanSessionAsync(PlanRequest request)
    {
        var reply = await BuildPlanAsync(request);
        if (reply.Problems.Any(p => RegistryProblemCodes.Contains(p.Code)) && await RefreshRegistriesAsync()) reply = await BuildPlanAsync(request);
        // If the subject directory is incomplete, approvers who have not called the API yet are unknown, so the quorum is not checked here.
        // Eligibility is checked when an approver votes.
        return subjects.IsComplete
            ? reply
            : reply with
            {
                Problems = reply.Problems.RemoveAll(p => p.Code == ApiError.QuorumUnsatisfiable && p.Extra.ContainsKey("quorum")),
            };
    }

    /// <summary>
    /// Refreshes the host and credential registries and returns whether either changed. A host or credential that the runbook needs may
    /// have just been added through another server.
    /// </summary>
    private async Task<bool> RefreshRegistriesAsync()
    {
        var before = (credentials.Version, hosts?.Version, kubeClusters?.Version);
        try
        {
            await Task.WhenAll(credentials.RefreshAsync(CancellationToken.None), hosts?.RefreshAsync(CancellationToken.None) ?? Task.CompletedTask,
                kubeClusters?.RefreshAsync(CancellationToken.None) ?? Task.CompletedTask);
        }
        catch (StoreUnavailableException)
        {
            return false;
        }

        return before != (credentials.Version, hosts?.Version, kubeClusters?.Version);
    }

    private async Task<PlanReply> BuildPlanAsync(PlanRequest request)
    {
        var (found, refusal) = await FindEntryAsync(request);
        if (found is not { } entry)
            return new PlanReply { Problems = [refusal!] };
        if (request.Draft is not null)
        {
            var (resolved, folderRefusal) = await ResolveFoldersAsync(entry.Runbook, null);
            if (folderRefusal is not null) return new PlanReply { Problems = [folderRefusal] };
            entry = entry with { Runbook = resolved };
        }

        if (request.DerivesProfile)
        {
            if (DeriveEnvironmentProfile(entry.Runbook) is not { } profile)
                return new PlanReply { Problems = [CreateAmbiguousProfileRefusal(entry.Runbook)] };
            request = request with { EnvironmentProfile = profile };
        }

        return await GetOrCompilePlanAsync(request, entry);
    }

    private async Task<PlanReply> GetOrCompilePlanAsync(PlanRequest request, CatalogEntry entry)
    {
        ReloadCredentialsIfChanged();
        ReloadInventoryIfChanged();
        var (policyData, plans) = (policy.GetForTenant(Tenant), _plans);
        var key = new PlanReplyCacheKey(
            entry.Document.Digest,
            entry.Document.Version,
            request.EnvironmentProfile,
            request.ValidationMode,
            request.ApproveOnce,
            policyData.Revision,
            request.Actor.Person,
            subjects.Version,
            GetPlanOrigin(entry.Document) is { Signed: true },
            CanDeferReadChecks: format is null or { Level: >= FormatLevel.Seventh }
        );
        // Drafts and ad hoc commands change with every keystroke, so their plans are not cached.
        var canCachePlan = secondEvaluator is null && request is { Shadow: false, Draft: null, Command: null, Emergency: null, OnlyReads: false };
        // Policy requirements depend on the current time and the requester, so those replies are not cached.
        var canCacheReply = canCachePlan && request.InputsJson.IsEmpty && !policyData.HasRequirements;
        if (canCacheReply && plans.FindReply(key) is { } cached)
            return cached;
        var compileRequest = new CompileRequest
        {
            Runbook = request.Shadow ? ShadowRunbookBuilder.CreateNoOpCopy(entry.Runbook) : entry.Runbook,
            Version = entry.Document.Version,
            Origin = GetPlanOrigin(entry.Document),
            RunbookDigest = entry.Document.Digest,
            Profile = request.EnvironmentProfile,
            Mode = request.ValidationMode,
            ApproveOnce = request.ApproveOnce,
            IsReadOnly = request.OnlyReads,
            CanDeferReadChecks = key.CanDeferReadChecks,
            InputsJson = request.InputsJson,
            SharedTerminal = request.Command?.Block?.Terminal,
            Policy = policyData,
            Credentials = _credentials,
            Hosts = _hosts,
            KubeClusters = _kubeClusters,
            FileSizes = await GetInputFileSizesAsync(entry.Runbook, request),
        };
        var compiled = await CompilePlanAsync(compileRequest, request, canCachePlan ? plans : null);
        var reply = PlanApproverResolver.BuildPlanReply(compiled, request.Actor.Person, subjects.GetSubjects(Tenant));
        if (canCacheReply) plans.AddReply(key, reply);
        return reply;
    }

    private void ReloadCredentialsIfChanged()
    {
        if (_credentialsVersion == credentials.Version) return;
        _credentialsVersion = credentials.Version;
        _credentials = credentials
            .GetItems(Tenant)
            .ToImmutableDictionary(
                c => c.Key,
                c => new KnownCredential(c.Key, c.Value.ToImmutableDictionary(v => v.Scope, v => v.Capability)),
                StringComparer.Ordinal
            );
        _plans = new();
    }

    private void ReloadInventoryIfChanged()
    {
        if (_inventoryVersion == (hosts?.Version, kubeClusters?.Version)) return;
        _inventoryVersion = (hosts?.Version, kubeClusters?.Version);
        (_hosts, _kubeClusters) = (hosts?.GetItems(Tenant) ?? _hosts, kubeClusters?.GetItems(Tenant) ?? _kubeClusters);
        _plans = new();
    }

    // Derive a profile only if the runbook has exactly one environment. A guess could run it in the wrong environment.
    private static EnvironmentProfile? DeriveEnvironmentProfile(Runbook runbook) => runbook.Environments is not [var only] ? null : only switch
    {
        TargetEnvironment.Prod => EnvironmentProfile.ProdCritical,
        TargetEnvironment.Staging => EnvironmentProfile.StagingStandard,
        _ => EnvironmentProfile.DevFlex,
    };

    private static Refusal CreateAmbiguousProfileRefusal(Runbook runbook) => Refusal.Create(
        ApiError.EnvironmentProfileNotDerivable,
        $"{runbook.RunbookId} supports several environments "
            + $"({string.Join(", ", runbook.Environments.Select(e => e.ToWireName()))}). Select one with 'environment_profile'.");

    private RunbookDocument? FindLatestDocument(string id) => _latest.GetValueOrDefault(id)?.Document ?? _outdated.GetValueOrDefault(id).Document;

    private CatalogEntry? FindStoredEntry(PlanRequest request, out Refusal? refusal)
    {
        refusal = null;
        if (request.RunbookId is { } id)
        {
            if (_retired.TryGetValue(id, out var retirement))
            {
                refusal = CreateRetiredRefusal(id, retirement);
                return null;
            }

            if (_latest.TryGetValue(id, out var entry))
                return entry;
            refusal = _outdated.TryGetValue(id, out var outdated)
                ? Refusal.Create(
                    ApiError.RunbookNotFound,
                    $"{id} was saved by an earlier release and is no longer valid: {outdated.Problems} Fix it and save it again.")
                : CatalogEntry.CreateNotFoundRefusal(id);
            return null;
        }

        var active = _latest.Where(e => !_retired.ContainsKey(e.Key)).Select(e => e.Value);
        var candidates = TicketRunbookMatcher.FindMatchingRunbooks(active, e => e.Runbook.Match, request.TicketId);
        if (candidates.Count == 1)
            return candidates[0];
        refusal = Refusal.Create(
            ApiError.RunbookNotDerivable,
            candidates.Count == 0
                ? $"No runbook has a match rule for ticket {request.TicketId}. Specify a runbook with 'runbook_id'."
                : $"Several runbooks match ticket {request.TicketId} "
                    + $"({string.Join(", ", candidates.Select(e => e.Document.RunbookId).Take(10))}). Specify one with 'runbook_id'."
        );
        return null;
    }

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
