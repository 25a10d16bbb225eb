using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Preparation;
using Cavra.Actors.Policy.Plans.Previews;
using Cavra.Actors.Policy.Plans.Privacy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// Builds and caches one tenant's plans. An instance belongs to one grain and runs on its scheduler. The work that can take long runs on
/// <see cref="IPlanThreads"/> and gets only immutable values, because other requests interleave meanwhile.
/// </summary>
internal sealed partial class SessionPlanner(
    TenantId tenant,
    IGrainFactory grains,
    PolicyDataProvider policy,
    IRegistryDirectory<AcceptedPolicy> acceptedPolicies,
    ISubjectDirectory subjects,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    IPlanThreads threads,
    TimeProvider time,
    InventoryDirectory inventory,
    IInputFileStore files,
    FolderIndexLoader folders,
    WallClock clock,
    IOnCallDirectory onCall,
    PlanAuthorizer access,
    IChangeRecordReader changes,
    ISourceDirectory sources,
    SessionOptions options,
    IRunbookStore runbooks,
    IGrantStore grants,
    IExternalPolicyEngine secondEvaluator,
    QuorumProblemRules? quorums = null,
    SecretInputProtector? secretInputs = null)
{
    private static readonly ImmutableArray<string> RegistryProblemCodes =
        [ApiError.UnknownCredential, ApiError.CredentialScope, .. TargetErrorCodes.All];

    // Replace this cache instead of clearing it, so that an in-flight request cannot add a plan built from outdated hosts or credentials.
    private PlanCache _plans = new();
    private ImmutableDictionary<string, KnownCredential> _credentials = ImmutableDictionary<string, KnownCredential>.Empty;
    private long _credentialsVersion = -1;
    private TargetInventory _inventory = TargetInventory.Empty;
    private long _inventoryVersion = -1;
    private (string? Stamp, Task Loading) _registries = (null, Task.CompletedTask);

    private SourceRunbookLoader SourceRunbooks => field ??= new(tenant, runbooks, threads);

    /// <summary>Plans the run that reverses the request's <see cref="PlanRequest.Undo"/>.</summary>
    public async Task<PlanReply> PlanUndoAsync(PlanRequest request, string registryStamp)
    {
        var undoable = await SourceRunbooks.AddOwnerAsync(request.Undo!);
        var runbook = UndoRunbookBuilder.BuildRunbook(undoable, EnvironmentProfileCatalog.GetRules(request.EnvironmentProfile).Environment);
        var reply = await PlanRunbookAsync(request, CatalogEntry.FromUnsavedRunbook(runbook, "", time.GetUtcNow())!, registryStamp);
        if (reply.Plan is { } plan && UndoRunbookBuilder.CheckTargets(request.Undo!, plan) is { } moved)
            return new() { Problems = [moved] };
        return reply;
    }

    /// <summary>Plans the request's ad hoc command.</summary>
    public async Task<PlanReply> PlanCommandAsync(PlanRequest request, string registryStamp)
    {
        await EnsureRegistriesCurrentAsync(registryStamp);
        var scope = new CommandScope(inventory.GetSnapshot(tenant));
        var typed = request.Command!;
        // Only several commands can take long to arrange.
        var arranged = typed.Then.IsDefaultOrEmpty ? scope.Arrange(typed) : await threads.RunAsync(tenant, () => scope.Arrange(typed));
        request = request with { Command = arranged };
        var isLong = arranged.GetAllCommands().Sum(command => command.Text.Length) > AdHocCommand.MaxTextLength;
        var (runbook, invalid) = isLong ? await threads.RunAsync(tenant, Build) : Build();
        if (runbook is null) return new() { Problems = [invalid!] };
        return await PlanRunbookAsync(request, CatalogEntry.FromUnsavedRunbook(runbook, request.Command!.Text, time.GetUtcNow())!, registryStamp);

        (Runbook?, Refusal?) Build() => (AdHocRunbookBuilder.BuildRunbook(arranged, out var refusal), refusal);
    }

    private async Task<PlanReply> PlanWithOpenInputsAsync(PlanRequest request, CatalogEntry entry, string registryStamp)
    {
        if (GeneratedTicket.IsGenerated(request.TicketId) && !request.IsTicketGenerated)
            return new() { Problems = [FieldRefusalFactory.Create("ticket_id", GeneratedTicket.ReservedMessage)] };
        entry = entry with { Runbook = await SourceRunbooks.MarkUsedStepsAsync(entry) };
        if (request.Command is null && entry.IsMarkdown)
            entry = entry with { Runbook = entry.Runbook with { Intent = RunIntent.ForMarkdown } };
        await EnsureRegistriesCurrentAsync(registryStamp);
        var reply = await SelectProfileAndPlanAsync(request, entry);
        if (reply.Problems.Any(p => RegistryProblemCodes.Contains(p.Code)) && await TryFindRegistryChangesAsync())
            reply = await SelectProfileAndPlanAsync(request, entry);
        reply = await access.AuthorizeAsync(request, entry.Runbook, reply);
        if (request is not { Command: null, Undo: null } && DatabaseAccessRules.RefuseUnlessMember(reply.Plan, request.Actor) is { } forbidden)
            return new() { Problems = [forbidden] };
        if (request.Origin?.Window is { } window) reply = RunWindowValidator.Apply(reply, window, clock.Time.GetUtcNow());
        return quorums is null ? reply : await quorums.ApplyAsync(request.Actor, reply);
    }

    private async Task<PlanReply> SelectProfileAndPlanAsync(PlanRequest request, CatalogEntry entry)
    {
        var (environment, refusal) = await SelectEnvironmentAsync(request, entry.Runbook);
        if (environment is not { } selected) return new() { Problems = [refusal!] };
        var policyData = policy.GetForTenant(tenant);
        var profile = request.DerivesProfile
            ? ProfileSelector.Select(entry.Runbook, selected, policyData, entry.Document.AllowsStandardProfile && !request.KeepsCriticalDefault)
            : ProfileSelector.RaiseIfNamed(request.EnvironmentProfile, entry.Runbook, policyData);
        var reply = await PlanForWorkersAsync(request.WithTicketFor(selected) with { EnvironmentProfile = profile }, entry, policyData);
        if (!request.DerivesProfile && profile != request.EnvironmentProfile && reply.Plan is not null)
            reply = reply with { Warnings = reply.Warnings.Add("The run uses prod-critical, because the runbook or the policy names that profile.") };
        var schedule = GeneratedTicket.FindScheduleName(request.TicketId, request.Actor.Source);
        if (!request.IsTicketGenerated && (schedule is null || request.IsTicketAccepted))
            return reply;
        return await threads.RunAsync(tenant, () => MissingTicketRule.Apply(reply, policyData, schedule));
    }

    private async Task<(TargetEnvironment? Environment, Refusal? Refusal)> SelectEnvironmentAsync(PlanRequest request, Runbook runbook)
    {
        if (!request.DerivesProfile) return (EnvironmentProfileCatalog.GetRules(request.EnvironmentProfile).Environment, null);
        if (request.Environment is not null) return (request.Environment, null);
        if (runbook.Environments is [var only]) return (only, null);
        var fileSizes = await GetInputFileSizesAsync(runbook, request);
        ReloadInventoryIfChanged();
        var inferrer = new EnvironmentInferrer(_inventory, fileSizes);
        return await threads.RunAsync(tenant, () => inferrer.Infer(runbook, request));
    }

    /// <summary>
    /// Reloads the registries once for each new stamp. If the reload fails, so does the plan, because it could otherwise use an outdated policy.
    /// </summary>
    private Task EnsureRegistriesCurrentAsync(string stamp)
    {
        if (_registries.Stamp != stamp || _registries.Loading is { IsFaulted: true } or { IsCanceled: true })
            _registries = (stamp, RefreshRegistriesAsync());
        return _registries.Loading;
    }

    private Task RefreshRegistriesAsync() => Task.WhenAll(
        acceptedPolicies.RefreshAsync(CancellationToken.None),
        credentials.RefreshAsync(CancellationToken.None),
        inventory.RefreshAsync(CancellationToken.None),
        sources.RefreshAsync(CancellationToken.None));

    /// <summary>
    /// Refreshes the registries and returns whether the hosts or credentials changed. The stamp does not change if the
    /// notification about a new host or credential was lost.
    /// </summary>
    private async Task<bool> TryFindRegistryChangesAsync()
    {
        var before = (credentials.Version, inventory.Version);
        try
        {
            await RefreshRegistriesAsync();
        }
        catch (StoreUnavailableException)
        {
            return false;
        }

        return before != (credentials.Version, inventory.Version);
    }

    private async Task<PlanReply> GetOrCompilePlanAsync(PlanRequest request, CatalogEntry entry, PolicyData policyData)
    {
        ReloadCredentialsIfChanged();
        ReloadInventoryIfChanged();
        var plans = _plans;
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
            IsScheduled: request.Origin?.Source == SessionSource.Schedule,
            IsUnattended: request.Origin?.Source is SessionSource.Schedule or SessionSource.Hook,
            OmitsDefaultProtection: request.OmitsDefaultProtection
        );
        // Drafts and ad hoc commands change with every keystroke, so their plans are not cached.
        var canCachePlan = !secondEvaluator.IsConfigured && SecretInputDetector.ListSealedInputs(entry.Runbook.Inputs).IsEmpty
            && request is { Shadow: false, Draft: null, Command: null, Undo: null, Emergency: null, OnlyReads: false, SkippedHosts.IsDefault: true };
        // Policy requirements depend on the current time and the requester, so those replies are not cached.
        var canCacheReply = canCachePlan && request.InputsJson.IsEmpty && !policyData.HasRequirements;
        if (canCacheReply && plans.FindReply(key) is { } cached)
            return cached;
        var compileRequest = await AddSecretCipherAsync(await CreateCompileRequestAsync(request, entry, policyData, key));
        var compiled = await CompilePlanAsync(compileRequest, request, canCachePlan ? plans : null);
        if (request.Command is not null)
            compiled = await CompleteCommandAsync(compileRequest, compiled, request);
        var approvers = await access.FilterApproversAsync(tenant, subjects.GetSubjects(tenant), compiled.Plan);
        var reply = PlanApproverResolver.BuildPlanReply(compiled, request.Actor.Person, approvers);
        reply = reply with { OmitsDefaultProtection = request.OmitsDefaultProtection };
        if (canCacheReply) plans.AddReply(key, reply);
        return reply;
    }

    /// <summary>
    /// Compiles a plan, then applies the external evaluator's second opinions, the policy's requirements and any declared emergency.
    /// </summary>
    /// <param name="cache">The plan cache, or null if the plan must not be cached.</param>
    private async Task<CompiledPlan> CompilePlanAsync(CompileRequest compileRequest, PlanRequest request, PlanCache? cache)
    {
        var compiled = await (cache?.GetOrCompileAsync(compileRequest, RunSharedCompilerAsync) ?? RunCompilerAsync(compileRequest));
        if (request.Shadow || compiled.Plan is null || compiled.Problems.Any(p => p.Code == ApiError.ConditionTooCostly)) return compiled;
        if (secondEvaluator.IsConfigured)
        {
            compileRequest = compileRequest with
            {
                ExternalDecisions = await ExternalPolicyDecisions.QueryEngineAsync(
                secondEvaluator, compiled, compileRequest.Policy, CancellationToken.None)
            };
            compiled = await RunCompilerAsync(compileRequest);
        }

        if (!compileRequest.Policy.HasRequirements && request.Emergency is null) return compiled;
        var record = compileRequest.Policy.ReadsChangeRecords ? await changes.FindByTicketAsync(request.TicketId) : null;
        var breakGlassId = compileRequest.Policy.HasBreakGlassExceptions
            ? await grains.GetGrain<IBreakGlass>(tenant.Value).FindActiveGrantIdAsync(request.TicketId)
            : null;
        var startsAt = request.Origin?.Window?.StartAt ?? clock.Time.GetUtcNow();
        var schedules = onCall.GetSchedules(tenant);
        return await threads.RunAsync(tenant, () =>
        {
            var change = ChangeRequest.ForNewSession(request.Actor, request.TicketId, startsAt, compileRequest, compiled.Plan!) with
            {
                OnCall = schedules,
                Origin = request.Origin,
                Record = record,
                BreakGlass = breakGlassId,
            };
            return PlanRequirementApplier.Apply(compileRequest, compiled, change, request.Emergency);
        });
    }

    private async Task<CompileRequest> CreateCompileRequestAsync(
        PlanRequest request, CatalogEntry entry, PolicyData policyData, PlanReplyCacheKey key) =>
        new()
        {
            Runbook = request.Shadow ? ShadowRunbookBuilder.CreateNoOpCopy(entry.Runbook) : entry.Runbook,
            Version = entry.Document.Version,
            PredatesV1 = entry.Document.PredatesV1,
            WasSavedAsWritten = entry.Document.FollowsAuthor,
            Origin = GetPlanOrigin(entry.Document),
            RunbookDigest = entry.Document.Digest,
            Profile = request.EnvironmentProfile,
            Mode = request.ValidationMode,
            ApproveOnce = request.ApproveOnce,
            IsReadOnly = request.OnlyReads,
            IsScheduled = key.IsScheduled,
            IsUnattended = key.IsUnattended,
            SkippedHosts = request.SkippedHosts,
            IsForFutureRuns = request.IsForFutureRuns,
            OmitsDefaultProtection = request.OmitsDefaultProtection,
            ReadGrants = await PreviewGrantReader.ListAsync(grants, request, entry.Runbook, policyData, time.GetUtcNow()),
            HasExternalPolicy = secondEvaluator.IsConfigured,
            InspectsChanges = !request.Shadow,
            DeclinesDiff = request.Command is { DeclinesDiff: true },
            IsHostByHost = request.Command is { IsHostByHost: true },
            OmitsLateRowPreviews = request.Command is { ShouldShowDiff: true },
            SavedCopyLifetime = options.SavedCopyLifetime,
            InputsJson = request.InputsJson,
            SharedTerminal = request.Command?.Block?.Terminal,
            AsksWhenUnhealthy = request.Command is { AsksWhenUnhealthy: true },
            PausesOnFailure = request.Command is { PausesOnFailure: true },
            IsWrapped = request.Command is { IsWrapped: true },
            PrivateTo = request.Command is { IsPrivate: true } ? request.Actor.Subject : null,
            UndoesPrivateData = request.Undo is { HasPrivateData: true },
            IsForAiAgent = request is { Command: not null, Actor.Source: SessionSource.Agent },
            Policy = policyData,
            Credentials = _credentials,
            Inventory = _inventory,
            FileSizes = await GetInputFileSizesAsync(entry.Runbook, request),
            Folders = await folders.LoadAsync(tenant, entry.Runbook, CancellationToken.None),
        };

    /// <summary>Hides privileged reads and offers a grant for them, and adds the numbered steps that the caller expects.</summary>
    private async Task<CompiledPlan> CompleteCommandAsync(CompileRequest compileRequest, CompiledPlan compiled, PlanRequest request)
    {
        compiled = await OfferReadGrantAsync(compileRequest, compiled, request);
        if (!request.Command!.ShouldShowDiff)
            return compiled;
        var isInline = request.Command.InlinesPreviews && compileRequest.InspectsChanges;
        return await new PreviewStepAdapter(compileRequest, isInline, CompileAdaptedAsync).AddStepsAsync(compiled);

        async Task<CompiledPlan> CompileAdaptedAsync(CompileRequest adapted) =>
            await OfferReadGrantAsync(adapted, await CompilePlanAsync(adapted, request, cache: null), request);
    }

    private async Task<CompiledPlan> OfferReadGrantAsync(CompileRequest compileRequest, CompiledPlan compiled, PlanRequest request)
    {
        if (request.Emergency is not null || compiled.Plan is not { } typed)
            return compiled;
        var plan = await threads.RunAsync(tenant, () =>
        {
            var hidden = PrivacyPlanner.HideTypedReads(compileRequest, typed, request.Actor);
            return new ReadGrantPlanner(compileRequest).Apply(hidden, request.Actor, request.TicketId);
        });
        if (plan.GrantScope is not { Ticket.Command: null })
            return compiled with { Plan = plan };
        var named = await grants.ListTicketHostsAsync(request.Actor, request.TicketId, TicketGrantPlanner.MaxAddedHosts, CancellationToken.None);
        return compiled with { Plan = await threads.RunAsync(tenant, () => TicketGrantPlanner.AddTargets(compileRequest, plan, named)) };
    }

    private Task<CompiledPlan> RunCompilerAsync(CompileRequest request) => threads.RunAsync(tenant, () => PlanCompiler.Compile(request));

    /// <summary>Other requests can wait for a cached plan, so it is finished even if its first caller has gone.</summary>
    private async Task<CompiledPlan> RunSharedCompilerAsync(CompileRequest request)
    {
        using var scope = new PlanningScope(CancellationToken.None);
        return await RunCompilerAsync(request);
    }

    private async Task<IReadOnlyDictionary<string, long>> GetInputFileSizesAsync(Runbook runbook, PlanRequest request)
    {
        var digests = FileInputResolver.GetFileDigests(runbook.Inputs, request.InputsJson);
        return digests.IsEmpty
            ? ImmutableDictionary<string, long>.Empty
            : await files.RetainAndGetSizesAsync(tenant, digests, CancellationToken.None);
    }

    /// <summary>Returns the origin for a new plan. A signature counts only while the source has the signers that it was verified against.</summary>
    private RunbookOrigin? GetPlanOrigin(RunbookDocument document)
    {
        if (document.Origin is not { Signed: true } origin)
            return document.Origin;
        var current = sources.GetItems(tenant).GetValueOrDefault(origin.Source)?.ComputeSignersDigest();
        return origin with { Signed = current is not null && current == origin.SignersDigest, SignersDigest = null };
    }

    private void ReloadCredentialsIfChanged()
    {
        if (_credentialsVersion == credentials.Version) return;
        _credentialsVersion = credentials.Version;
        _credentials = credentials
            .GetItems(tenant)
            .ToImmutableDictionary(
                c => c.Key,
                c => new KnownCredential(c.Key, c.Value.ToImmutableDictionary(v => v.Scope, v => v.Capability)),
                StringComparer.Ordinal
            );
        _plans = new();
    }

    private void ReloadInventoryIfChanged()
    {
        if (_inventoryVersion == inventory.Version) return;
        _inventoryVersion = inventory.Version;
        _inventory = inventory.GetSnapshot(tenant);
        _plans = new();
    }
}
