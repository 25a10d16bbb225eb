using Cavra.Actors.Application.Clock;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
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
    PolicyDataSource policy,
    ISubjectDirectory subjects,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    IPlanThreads threads,
    TimeProvider time,
    ILogger<RunbookCatalogGrain> log,
    IPolicyJudge? judge = null,
    IRegistryDirectory<InventoryHost>? hosts = null,
    IInputFileStore? files = null,
    IClusterFormat? format = null,
    WallClock? clock = null,
    IOnCallSchedules? onCall = null,
    IChangeRecords? changes = null,
    ISourceDirectory? sources = null
) : Grain, IRunbookCatalog
{
    private static readonly ImmutableArray<string> Named = [ApiError.UnknownCredential, ApiError.CredentialScope, ApiError.HostsInvalid];

    // Replace this cache instead of clearing it, so that an in-flight request cannot add a plan built from outdated hosts or credentials.
    private PlanCache _plans = new();
    private ImmutableDictionary<string, KnownCredential> _credentials = ImmutableDictionary<string, KnownCredential>.Empty;
    private long _credentialsVersion = -1;
    private IReadOnlyDictionary<string, InventoryHost> _hosts = ImmutableDictionary<string, InventoryHost>.Empty;
    private long _hostsVersion = -1;
    private ImmutableSortedDictionary<string, CatalogEntry> _newest = ImmutableSortedDictionary.Create<string, CatalogEntry>(StringComparer.Ordinal);

    // Runbooks stored by another release that fail this release's validation. They cannot start until they are saved again. Other runbooks
    // are unaffected.
    private ImmutableDictionary<string, (RunbookDocument Document, string Problems)> _outdated = ImmutableDictionary.Create<
        string,
        (RunbookDocument, string)
    >(StringComparer.Ordinal);

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _retired = _retired.AddRange(await store.Retired(Tenant));
        foreach (var document in await store.Newest(Tenant))
        {
            if (CatalogEntry.Read(document, out var problems) is { } entry)
            {
                _newest = _newest.SetItem(document.RunbookId, entry);
                foreach (var (path, problem) in StepValueDomains.ListImpossibleConditions(entry.Runbook))
                    LogImpossibleCondition(Tenant.Value, document.RunbookId, path, problem);
                continue;
            }

            _outdated = _outdated.SetItem(document.RunbookId, (document, problems));
            LogOutdated(Tenant.Value, document.RunbookId, document.Version, problems);
        }
    }

    public Task<ImmutableArray<RunbookSummary>> List() => Find(new RunbookQuery { Limit = int.MaxValue });

    public async Task<RunbookDocument?> Get(string runbookId, int? version)
    {
        if (Newest(runbookId) is not { } newest) return null;
        return version is null || version == newest.Version ? newest : await store.Load(Tenant, runbookId, version);
    }

    public Task<ImmutableArray<RunbookProblem>> Validate(string text, string contentType) =>
        Task.FromResult<ImmutableArray<RunbookProblem>>([.. RunbookLoader.Load(text, RunbookLoader.FormatOf(contentType), Usable).Problems]);

    public Task<RunbookCheck> Check(string text, string contentType)
    {
        var loaded = RunbookLoader.Load(text, RunbookLoader.FormatOf(contentType), Usable);
        ImmutableArray<string> needs = loaded.Runbook is { } runbook ? [.. WorkerNeeds.Of(runbook)] : [];
        return Task.FromResult(new RunbookCheck([.. loaded.Problems], needs) { Lines = loaded.Lines });
    }

    public async Task<PutRunbookReply> Put(PutRunbook command)
    {
        var loaded = RunbookLoader.Load(command.Text, RunbookLoader.FormatOf(command.ContentType), Usable);
        if (loaded.Runbook is not { } runbook) return Refused([.. loaded.Problems], null);
        if (runbook.RunbookId != command.RunbookId)
            return Refused(
                [new(1, 1, "runbook_id", $"The runbook_id in the document ({runbook.RunbookId}) does not match the ID in the "
                    + $"URL ({command.RunbookId}).")],
                null
            );

        var current = Newest(command.RunbookId);
        (runbook, var lacking) = await WithFolders(runbook, command.Folders);
        if (lacking is not null) return Refused([], lacking);
        if (command.IfMatch is { } wanted && wanted != "*" && wanted.Trim('"') != current?.Digest)
            return Refused([], Refusal.Of(ApiError.VersionConflict, current is null
                ? "The runbook does not exist yet. Omit If-Match to create it."
                : $"The runbook has changed: the latest version is {current.Version} (digest {current.Digest}). Reload it and try again."));
        var digest = RunbookCanonical.Digest(runbook);
        if (current?.Digest == digest) return Stored(current, isNew: false, isUnchanged: true);
        if (Follows(current) is { } elsewhere) return Refused([], elsewhere);
        if (format is not null && loaded.Newest.Level > format.Level) return Refused([], CatalogEntry.TooNew(loaded.Newest, format.Level));

        var now = time.GetUtcNow();
        var document = new RunbookDocument(
            runbook.RunbookId,
            (current?.Version ?? 0) + 1,
            digest,
            command.Text,
            command.ContentType,
            RunbookCanonical.ToJson(runbook),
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
        switch (await store.Add(Tenant, document, audit, command.Accepts))
        {
            case AppendOutcome.Committed:
                _newest = _newest.SetItem(document.RunbookId, new(document, runbook));
                _outdated = _outdated.Remove(document.RunbookId);
                return Stored(document, isNew: current is null, isUnchanged: false);
            case AppendOutcome.Conflict:
                DeactivateOnIdle();
                return Refused(
                    [], Refusal.Of(ApiError.VersionConflict,
                        "Someone else saved a new version at the same time. Reload the runbook and try again."));
            default:
                return Refused([], Refusal.Of(ApiError.Unavailable, "Could not save the runbook to the database. Nothing was changed. Try again."));
        }
    }

    public async Task<PlanReply> Plan(PlanRequest request)
    {
        var reply = await Judge(request);
        if (reply.Problems.Any(p => Named.Contains(p.Code)) && await HasNews()) reply = await Judge(request);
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
    private async Task<bool> HasNews()
    {
        var before = (credentials.Version, hosts?.Version);
        try
        {
            await Task.WhenAll(credentials.Refresh(CancellationToken.None), hosts?.Refresh(CancellationToken.None) ?? Task.CompletedTask);
        }
        catch (StoreUnavailableException)
        {
            return false;
        }

        return before != (credentials.Version, hosts?.Version);
    }

    private async Task<PlanReply> Judge(PlanRequest request)
    {
        var (found, refusal) = await FindEntryAsync(request);
        if (found is not { } entry) return new PlanReply { Problems = [refusal!] };
        if (request.Draft is not null)
        {
            var (whole, lacking) = await WithFolders(entry.Runbook, null);
            if (lacking is not null) return new PlanReply { Problems = [lacking] };
            entry = entry with { Runbook = whole };
        }

        if (request.DerivesProfile)
        {
            if (ProfileOf(entry.Runbook) is not { } profile) return new PlanReply { Problems = [ProfileNotDerivable(entry.Runbook)] };
            request = request with { EnvironmentProfile = profile };
        }

        LookAtCredentials();
        LookAtHosts();
        var (data, plans) = (policy.Of(Tenant), _plans);
        var key = new QuickKey(
            entry.Document.Digest,
            entry.Document.Version,
            request.EnvironmentProfile,
            request.ValidationMode,
            request.ApproveOnce,
            data.Revision,
            request.Actor.Person,
            subjects.Version,
            GetPlanOrigin(entry.Document) is { Signed: true }
        );
        // Drafts and ad hoc commands change with every keystroke, so their plans are not cached.
        var isKept = judge is null && request is { Shadow: false, Draft: null, Command: null, Emergency: null, OnlyReads: false };
        // Policy requirements depend on the current time and the requester, so those replies are not cached.
        var isReplyKept = isKept && request.InputsJson.IsEmpty && !data.HasRequirements;
        if (isReplyKept && plans.Find(key) is { } known) return known;
        var wanted = new CompileRequest
        {
            Runbook = request.Shadow ? ShadowRunbook.Of(entry.Runbook) : entry.Runbook,
            Version = entry.Document.Version,
            Origin = GetPlanOrigin(entry.Document),
            RunbookDigest = entry.Document.Digest,
            Profile = request.EnvironmentProfile,
            Mode = request.ValidationMode,
            ApproveOnce = request.ApproveOnce,
            OnlyReads = request.OnlyReads,
            InputsJson = request.InputsJson,
            Policy = data,
            Credentials = _credentials,
            Hosts = _hosts,
            Files = await StoredFiles(entry.Runbook, request),
        };
        var compiled = await CompileAsync(wanted, request, isKept ? plans : null);
        var reply = PlanAudience.Judge(compiled, request.Actor.Person, subjects.Subjects(Tenant));
        if (isReplyKept) plans.Add(key, reply);
        return reply;
    }

    /// <summary>
    /// Resolves the folders that the runbook's steps reference. Uses the folders uploaded with the runbook, and falls back to those of the
    /// latest version, because a text editor does not upload them again.
    /// </summary>
    private async Task<(Runbook Runbook, Refusal? Lacking)> WithFolders(Runbook runbook, ImmutableSortedDictionary<string, string>? given)
    {
        given ??= ImmutableSortedDictionary<string, string>.Empty;
        if (StepFolder.Open(runbook) is not { Count: > 0 } open) return (runbook, null);
        var stored = _newest.GetValueOrDefault(runbook.RunbookId) is { } newest ? StepFolder.Of(newest.Runbook).ToDictionary() : [];
        var sizes = files is null ? ImmutableDictionary<string, long>.Empty : await files.Sizes(Tenant, [.. given.Values], CancellationToken.None);
        foreach (var (path, digest) in given)
        {
            if (sizes.TryGetValue(digest, out var size)) stored[path] = new(path, size, digest);
        }

        var missing = open.Where(path => !stored.ContainsKey(path)).ToList();
        return (StepFolder.Settle(runbook, stored), missing.Count == 0 ? null : Refusal.Of(
            ApiError.FolderMissing,
            $"The folder {missing[0]} was not uploaded with the runbook. Put it next to the runbook file and run `cavra runbook apply FILE`."));
    }

    private async Task<IReadOnlyDictionary<string, long>> StoredFiles(Runbook runbook, PlanRequest request)
    {
        var digests = FileInputs.Digests(runbook.Inputs, request.InputsJson);
        return files is null || digests.IsEmpty
            ? ImmutableDictionary<string, long>.Empty
            : await files.Sizes(Tenant, digests, CancellationToken.None);
    }

    private void LookAtCredentials()
    {
        if (_credentialsVersion == credentials.Version) return;
        _credentialsVersion = credentials.Version;
        _credentials = credentials
            .Of(Tenant)
            .ToImmutableDictionary(
                c => c.Key,
                c => new KnownCredential(c.Key, c.Value.ToImmutableDictionary(v => v.Scope, v => v.Capability)),
                StringComparer.Ordinal
            );
        _plans = new();
    }

    private void LookAtHosts()
    {
        if (hosts is null || _hostsVersion == hosts.Version) return;
        _hostsVersion = hosts.Version;
        _hosts = hosts.Of(Tenant);
        _plans = new();
    }

    // Derive a profile only if the runbook has exactly one environment. A guess could run it in the wrong environment.
    private static EnvironmentProfile? ProfileOf(Runbook runbook) => runbook.Environments is not [var only] ? null : only switch
    {
        TargetEnvironment.Prod => EnvironmentProfile.ProdCritical,
        TargetEnvironment.Staging => EnvironmentProfile.StagingStandard,
        _ => EnvironmentProfile.DevFlex,
    };

    private static Refusal ProfileNotDerivable(Runbook runbook) => Refusal.Of(
        ApiError.EnvironmentProfileNotDerivable,
        $"{runbook.RunbookId} supports several environments "
            + $"({string.Join(", ", runbook.Environments.Select(e => e.WireName()))}). Select one with 'environment_profile'.");

    private RunbookDocument? Newest(string id) => _newest.GetValueOrDefault(id)?.Document ?? _outdated.GetValueOrDefault(id).Document;

    private CatalogEntry? Find(PlanRequest request, out Refusal? refusal)
    {
        refusal = null;
        if (request.RunbookId is { } id)
        {
            if (_retired.TryGetValue(id, out var retirement))
            {
                refusal = IsRetired(id, retirement);
                return null;
            }

            if (_newest.TryGetValue(id, out var named)) return named;
            refusal = _outdated.TryGetValue(id, out var old)
                ? Refusal.Of(
                    ApiError.RunbookNotFound,
                    $"{id} was saved by an earlier release and is no longer valid: {old.Problems} Fix it and save it again.")
                : CatalogEntry.NotFound(id);
            return null;
        }

        var active = _newest.Where(e => !_retired.ContainsKey(e.Key)).Select(e => e.Value);
        var fitting = RunbookMatching.Candidates(active, e => e.Runbook.Match, request.TicketId);
        if (fitting.Count == 1)
            return fitting[0];
        refusal = Refusal.Of(
            ApiError.RunbookNotDerivable,
            fitting.Count == 0
                ? $"No runbook has a match rule for ticket {request.TicketId}. Specify a runbook with 'runbook_id'."
                : $"Several runbooks match ticket {request.TicketId} "
                    + $"({string.Join(", ", fitting.Select(e => e.Document.RunbookId).Take(10))}). Specify one with 'runbook_id'."
        );
        return null;
    }

    [LoggerMessage(
        2151,
        LogLevel.Warning,
        "Tenant {TenantId}: runbook {RunbookId} version {Version} was saved by an earlier release and is no longer valid: {Problems}"
    )]
    private partial void LogOutdated(string tenantId, string runbookId, int version, string problems);

    [LoggerMessage(2152, LogLevel.Warning, "Tenant {TenantId}: runbook {RunbookId} can start but has an invalid condition ({Field}): {Problem}")]
    private partial void LogImpossibleCondition(string tenantId, string runbookId, string field, string problem);

    private PutRunbookReply Stored(RunbookDocument document, bool isNew, bool isUnchanged) =>
        new(document, isNew, isUnchanged, [], null) { UsedBy = UsersOf(document.RunbookId, document.Version) };

    private static PutRunbookReply Refused(ImmutableArray<RunbookProblem> problems, Refusal? refusal) => new(null, false, false, problems, refusal);
}
