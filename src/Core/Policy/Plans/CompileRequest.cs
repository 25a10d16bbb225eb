using Cavra.Actors.Databases;
using Cavra.Actors.Grants;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>The details of an existing credential that planning needs.</summary>
/// <param name="Environments">
/// Maps each environment in which the credential has a value to the required worker capability, or to null if there is none.
/// </param>
public sealed record KnownCredential(string Id, ImmutableDictionary<TargetEnvironment, string?> Environments);

/// <summary>All inputs to plan compilation. Equal requests produce equal plans.</summary>
public sealed record CompileRequest
{
    public required Runbook Runbook { get; init; }

    /// <summary>The stored version of the runbook.</summary>
    public required int Version { get; init; }

    /// <summary>The digest of the runbook version. See <see cref="CanonicalRunbookSerializer.ComputeDigest"/>.</summary>
    public required string RunbookDigest { get; init; }

    /// <summary>The repository that the runbook was synced from, or null if a user saved it directly.</summary>
    public RunbookOrigin? Origin { get; init; }

    /// <summary>Whether the runbook version was stored before release 1.0.0. See <see cref="UnsafeRollbackRule"/>.</summary>
    public bool PredatesV1 { get; init; }

    internal bool IsAdHoc => Runbook.RunbookId == AdHocCommand.RunbookId;

    /// <summary>Whether the changes that people approve are inspected first.</summary>
    public bool InspectsChanges { get; init; }

    /// <inheritdoc cref="AdHocCommand.DeclinesDiff"/>
    public bool DeclinesDiff { get; init; }

    /// <inheritdoc cref="AdHocCommand.IsHostByHost"/>
    public bool IsHostByHost { get; init; }

    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The requested approval mode, or null for the default.</summary>
    public ValidationMode? Mode { get; init; }

    /// <summary>Whether a single approval covers every step that is known before the run starts.</summary>
    public bool ApproveOnce { get; init; }

    /// <summary>Whether the policy's one approval per run applies. A request for any mode other than a single approval overrides it.</summary>
    internal bool UsesRunApproval => (Mode is null || ApproveOnce) && Policy.GetApprovalSettings(Profile).ShouldApproveOnce;

    /// <summary>Whether to omit steps that are mutating or that prompt a user.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether a schedule starts the run. See <see cref="UnchangedRunRule"/>.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Whether a schedule or an alert starts the run, so that a pause would wait for nobody.</summary>
    public bool IsUnattended { get; init; }

    /// <summary>See <see cref="PlanRequest.SkippedHosts"/>. Plans that have any must not be cached.</summary>
    public ImmutableArray<string> SkippedHosts { get; init; }

    /// <inheritdoc cref="PlanRequest.IsForFutureRuns"/>
    public bool IsForFutureRuns { get; init; }

    /// <summary>Whether every server and worker checks a step's <see cref="PlannedStep.ReadAssumption"/>, so that the plan can rely on it.</summary>
    public bool CanDeferReadChecks { get; init; } = true;

    /// <summary>Whether every server knows lockout guards.</summary>
    public bool CanGuard { get; init; } = true;

    /// <summary>Whether steps without a rollback can get an automatic one. See <see cref="RollbackDefaults"/>.</summary>
    public bool InfersRollbacks { get; init; }

    /// <summary>Whether every server accepts <c>EXPLAIN</c> of a change as a read, and settings and queries in a preview of rows.</summary>
    public bool AllowsExtendedSql { get; init; } = true;

    /// <summary>Whether every server accepts previews that list a command's matches.</summary>
    public bool CanProbeHosts { get; init; } = true;

    /// <summary>The requester's active read grants, which let a preview switch users. Plans that have any must not be cached.</summary>
    public ImmutableArray<Grant> ReadGrants { get; init; } = [];

    /// <summary>Whether all servers can read plans that need <see cref="PlannedHostChange.TreeCapability"/>.</summary>
    public bool AllowsTreeUndo { get; init; } = true;

    /// <summary>Whether every server and worker can read the plans of format level 10.</summary>
    public bool HasTenthFormat { get; init; } = true;

    /// <summary>Whether every server and worker can read the plans of format level 11.</summary>
    public bool HasEleventhFormat { get; init; } = true;

    /// <summary>Whether an external policy engine will decide on the plan.</summary>
    public bool HasExternalPolicy { get; init; }

    /// <summary>Whether to omit the previews of rows that would follow another change, because each would need a further approval.</summary>
    public bool OmitsLateRowPreviews { get; init; }

    /// <summary>How long automatic rollbacks keep their saved copies. Zero while a server of an earlier release may delete them.</summary>
    public TimeSpan SavedCopyLifetime { get; init; } = PlannedUndo.DefaultLifetime;

    /// <summary>The input values by name, each as JSON text.</summary>
    public ImmutableSortedDictionary<string, string> InputsJson { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The shell state that earlier runs left for a notebook's block. Plans that have one must not be cached.</summary>
    public SharedTerminal? SharedTerminal { get; init; }

    /// <inheritdoc cref="AdHocCommand.PausesOnFailure"/>
    public bool PausesOnFailure { get; init; }

    /// <inheritdoc cref="AdHocCommand.AsksWhenUnhealthy"/>
    public bool AsksWhenUnhealthy { get; init; }

    /// <summary>The active policy.</summary>
    public required PolicyData Policy { get; init; }

    /// <summary>
    /// The existing credentials by ID. Null if they are unknown here, in which case the worker's pre-flight check validates them.
    /// </summary>
    public IReadOnlyDictionary<string, KnownCredential>? Credentials { get; init; }

    /// <summary>The inventory hosts, by name.</summary>
    public IReadOnlyDictionary<string, InventoryHost> Hosts { get; init; } = ImmutableDictionary<string, InventoryHost>.Empty;

    /// <summary>The Kubernetes clusters in the inventory, by name.</summary>
    public IReadOnlyDictionary<string, KubernetesCluster> KubeClusters { get; init; } = ImmutableDictionary<string, KubernetesCluster>.Empty;

    public IReadOnlyDictionary<string, InventoryDatabase> Databases { get; init; } = ImmutableDictionary<string, InventoryDatabase>.Empty;

    /// <summary>The sizes of the stored files that the inputs refer to, by digest.</summary>
    public IReadOnlyDictionary<string, long> FileSizes { get; init; } = ImmutableDictionary<string, long>.Empty;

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

    /// <summary>Returns whether the credential has a value in the run's environment, as far as that is known here.</summary>
    internal bool HasCredential(string id) =>
        Credentials is null
        || Credentials.GetValueOrDefault(id)?.Environments.ContainsKey(EnvironmentProfileCatalog.GetRules(Profile).Environment) == true;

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
        digest.WriteBoolean(AllowsExtendedSql).WriteBoolean(OmitsLateRowPreviews).WriteBoolean(CanProbeHosts);
        digest.WriteBoolean(AllowsTreeUndo).WriteBoolean(HasTenthFormat).WriteBoolean(HasEleventhFormat).WriteBoolean(PredatesV1);
        digest.WriteBoolean(InfersRollbacks).WriteNumber((int)SavedCopyLifetime.TotalSeconds);
        digest.WriteBoolean(CanDeferReadChecks).WriteBoolean(CanGuard).WriteBoolean(IsUnattended).WriteBoolean(InspectsChanges);
        return digest.WriteBoolean(IsScheduled).WriteString(Requirements?.CacheKey).ComputeDigest();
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
    public ImmutableArray<StepEstimate> Estimates { get; init; } = [];

    /// <summary>The reads that the inspections perform before any approval, each under the number of its step.</summary>
    public ImmutableArray<PlannedStep> InspectionReads { get; init; } = [];

    /// <summary>Identifies the values of all inputs, including defaults.</summary>
    public string? InputsDigest { get; init; }

    /// <inheritdoc cref="PlanReply.Definition"/>
    public RunDefinition? Definition { get; init; }
}
