using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Digests;
using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Clouds.Transfers;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>The details of an existing credential that planning needs.</summary>
/// <param name="Environments">
/// Maps each environment in which the credential has a value to the required worker capability, or to null if there is none.
/// </param>
public sealed record KnownCredential(string Id, ImmutableDictionary<TargetEnvironment, string?> Environments);

/// <summary>All inputs to plan compilation. Equal requests produce equal plans.</summary>
public sealed record CompileRequest : PlanningRequest
{
    /// <summary>The stored version of the runbook.</summary>
    public required int Version { get; init; }

    /// <summary>The digest of the runbook version. See <see cref="CanonicalRunbookSerializer.ComputeDigest"/>.</summary>
    public required string RunbookDigest { get; init; }

    /// <summary>The repository that the runbook was synced from, or null if a user saved it directly.</summary>
    public RunbookOrigin? Origin { get; init; }

    /// <inheritdoc cref="RunbookDocument.FollowsAuthor"/>
    public bool WasSavedAsWritten { get; init; }

    /// <inheritdoc/>
    internal override bool FollowsAuthor => WasSavedAsWritten && Policy.Settings.FollowsAuthors && Profile == EnvironmentProfile.ProdStandard;

    /// <inheritdoc cref="AdHocCommand.IsHostByHost"/>
    public bool IsHostByHost { get; init; }

    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The requested approval mode, or null for the default.</summary>
    public ValidationMode? Mode { get; init; }

    /// <summary>Whether the policy's one approval per run applies. A request for any mode other than a single approval overrides it.</summary>
    internal bool UsesRunApproval => (Mode is null || ApproveOnce) && Policy.GetApprovalSettings(Profile).ShouldApproveOnce;

    /// <summary>Whether a schedule starts the run. See <see cref="UnchangedRunRule"/>.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Whether a schedule or an alert starts the run, so that a pause would wait for nobody.</summary>
    public bool IsUnattended { get; init; }

    /// <inheritdoc cref="PlanRequest.IsForFutureRuns"/>
    public bool IsForFutureRuns { get; init; }

    /// <summary>The requester's active read grants, which let a preview switch users. Plans that have any must not be cached.</summary>
    public ImmutableArray<Grant> ReadGrants { get; init; } = [];

    /// <summary>Whether an external policy engine will decide on the plan.</summary>
    public bool HasExternalPolicy { get; init; }

    /// <summary>The input values by name, each as JSON text.</summary>
    public ImmutableSortedDictionary<string, string> InputsJson { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Seals the secret inputs. Plans that have any must not be cached, and can run only if this has the tenant's key.</summary>
    public SecretInputCipher SecretCipher { get; init; } = TemporaryCipher;

    private static SecretInputCipher TemporaryCipher { get; } = SecretInputCipher.CreateTemporary();

    /// <summary>The shell state that earlier runs left for a notebook's block. Plans that have one must not be cached.</summary>
    public SharedTerminal? SharedTerminal { get; init; }

    /// <inheritdoc cref="AdHocCommand.PausesOnFailure"/>
    public bool PausesOnFailure { get; init; }

    /// <inheritdoc cref="AdHocCommand.IsWrapped"/>
    public bool IsWrapped { get; init; }

    /// <summary>The requester of a private command, or null. Such plans are never cached.</summary>
    public string? PrivateTo { get; init; }

    /// <inheritdoc cref="UndoableChanges.HasPrivateData"/>
    public bool UndoesPrivateData { get; init; }

    /// <summary>Whether an AI agent sent the ad hoc command. Such plans are never cached.</summary>
    public bool IsForAiAgent { get; init; }

    /// <summary>The active policy.</summary>
    public required PolicyData Policy { get; init; }

    /// <summary>
    /// The existing credentials by ID. Null if they are unknown here, in which case the worker's pre-flight check validates them.
    /// </summary>
    public IReadOnlyDictionary<string, KnownCredential>? Credentials { get; init; }

    /// <summary>The sizes of the stored files that the inputs refer to, by digest.</summary>
    public IReadOnlyDictionary<string, long> FileSizes { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>The folders of the runbook's steps, by digest. The runbook's digest covers them.</summary>
    public IReadOnlyDictionary<string, FolderIndex>? Folders { get; init; }

    /// <summary>The external policy engine's decisions on the plan as compiled without them, or null if no engine is configured.</summary>
    public ExternalPolicyDecisions? ExternalDecisions { get; init; }

    /// <summary>
    /// The result of evaluating the organization's requirements against the plan as compiled without them, or null if none apply.
    /// </summary>
    public RequirementFindings? Requirements { get; init; }

    /// <summary>Returns whether the requirements leave the read of an inspection alone. Null if they have not been evaluated.</summary>
    internal Func<PlannedStep, bool>? RequirementsAllowRead { get; init; }

    /// <summary>The grant that lets the requester run steps without approval in an emergency, or null for normal approval.</summary>
    public EmergencyGrant? Emergency { get; init; }

    internal override TargetEnvironment Environment => EnvironmentProfileCatalog.GetRules(Profile).Environment;

    internal override bool IsRollbackMandatory => EnvironmentProfileCatalog.GetRules(Profile).RollbackMandatory;

    internal override bool AcceptsMissingRollback => !IsRollbackMandatory || Policy.GetApprovalSettings(Profile).CanApproveIrreversibleAlone;

    internal override bool HasRulesOnUndo =>
        HasExternalPolicy || Policy.Requirements.Any(rule => rule.When.Facts.Any(fact => fact is ("step", "irreversible" or null)));

    internal override bool IsEmergency => Emergency is not null;

    internal override bool CanDeleteReplicaAlone => Policy.GetApprovalSettings(Profile).CanDeleteReplicaAlone && !IsEmergency;

    internal override bool CanDeleteEndedPodsAlone => Policy.GetApprovalSettings(Profile).CanDeleteEndedPodsAlone && !IsEmergency;

    internal override ImmutableArray<DeclaredTool> Tools => Policy.Tools;

    internal override bool HasCredential(string id) =>
        Credentials is null || Credentials.GetValueOrDefault(id)?.Environments.ContainsKey(Environment) == true;

    internal override bool ProtectsRootLogin(PlannedStep step) => RootLoginRule.AppliesTo(step, Profile, Policy);

    internal override bool HasNoSideEffects(PlannedStep step) => ReadOnlyStepAnalyzer.HasNoSideEffects(step, Profile, Policy);

    internal override bool IsGrantablePodRead(PlannedStep step) =>
        Policy.GetApprovalSettings(Profile).ShouldOfferPodGrants && PodRead.Parse(step, Profile, Policy) is not null;

    internal override IEnumerable<CommandAnalysisResult> AnalyzeCommandAndRollback(PlannedStep step) =>
        new[] { PolicyQuestion.ForStep(step, Profile), PolicyQuestion.ForRollback(step, Profile) }
            .OfType<PolicyQuestion>()
            .Select(question => question.AnalyzeCommand(Policy));

    internal override IEnumerable<string> ReadFolderTexts(string digest, string directory, Func<string, bool> isWanted) =>
        Folders?.GetValueOrDefault(digest)?.ReadTexts(directory, isWanted) ?? [];

    internal override SentFolder? FindFolder(PlannedStep step) =>
        step.TypedFolder is null && StepFolder.FindArchive(step) is { } archive && Folders?.GetValueOrDefault(archive.Sha256) is { } index
            ? new(index.ListShellScripts(), index.ContainsPath)
            : SentFolder.FromStep(step);

    internal override IReadOnlySet<string> ShellBuiltins => Policy.ShellBuiltins;

    /// <summary>Replaces the steps of an ad hoc request, whose digest covers those that Cavra adds.</summary>
    internal CompileRequest WithAdHocSteps(ImmutableArray<RunbookStep> steps)
    {
        var runbook = Runbook with { Steps = steps };
        return this with { Runbook = runbook, RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook) };
    }

    /// <summary>The combined revision of the built-in policy and the external policy engine, if any.</summary>
    internal string PolicyRevision => Policy.DecisionRevision + (ExternalDecisions is null ? "" : "+" + ExternalDecisions.Revision);

    /// <summary>
    /// Computes a key for caching the compiled plan. Callers must invalidate entries when <see cref="Credentials"/> or the inventory
    /// change, and must not cache plans compiled with <see cref="ExternalDecisions"/>.
    /// </summary>
    public string ComputeCacheKey()
    {
        using var digest = new DigestWriter("cavra.compile.v1");
        digest.WriteString(Runbook.RunbookId).WriteNumber(Version).WriteString(RunbookDigest).WriteBoolean(Origin is { Signed: true });
        digest.WriteNumber((int)Profile).WriteNumber((int?)Mode).WriteBoolean(ApproveOnce).WriteBoolean(IsReadOnly).WriteString(PolicyRevision);
        digest.WriteList(InputsJson, i => digest.WriteString(i.Key).WriteString(i.Value));
        digest.WriteBoolean(OmitsLateRowPreviews).WriteBoolean(PredatesV1);
        digest.WriteNumber((int)Intent.Rollback).WriteBoolean(OmitsDefaultProtection).WriteNumber((int)SavedCopyLifetime.TotalSeconds);
        digest.WriteBoolean(IsUnattended).WriteBoolean(InspectsChanges).WriteBoolean(IsForFutureRuns);
        return digest.WriteBoolean(WasSavedAsWritten).WriteBoolean(IsScheduled).WriteString(Requirements?.CacheKey).ComputeDigest();
    }
}

/// <summary>
/// The result of plan compilation: the plan and any problems that prevent it from starting. The plan is null if compilation failed too
/// early to display one.
/// </summary>
public sealed record CompiledPlan(SessionPlan? Plan, ImmutableArray<Refusal> Problems)
{
    /// <summary>The plan's hosts with their labels, or a default array if there are too many to retain.</summary>
    public ImmutableArray<LabelledHosts> Hosts { get; init; }

    /// <summary>The runbook's settings that the plan does not follow.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <inheritdoc cref="PlanReply.Estimates"/>
    public ImmutableArray<PreviewEstimate> Estimates { get; init; } = [];

    /// <summary>The reads that the inspections perform before any approval, each under the number of its step.</summary>
    public ImmutableArray<PlannedStep> PreviewReads { get; init; } = [];

    /// <summary>Identifies the values of all inputs, including defaults.</summary>
    public string? InputsDigest { get; init; }

    /// <inheritdoc cref="PlanReply.Definition"/>
    public RunDefinition? Definition { get; init; }
}
