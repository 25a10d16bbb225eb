using System.Text.Json.Serialization;
using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Sessions;

/// <summary>One step of a plan: exactly what runs, and the rules that apply to it.</summary>
[GenerateSerializer, Alias("cavra.planned-step"), Immutable]
public sealed partial record PlannedStep
{
    /// <summary>The step number, counted from 1 across all phases.</summary>
    [Id(0)] public required int Number { get; init; }

    /// <summary>The step's name in the runbook.</summary>
    [Id(1)] public required string Name { get; init; }

    /// <summary>Precheck, main or postcheck.</summary>
    [Id(2)] public required StepPhase Phase { get; init; }

    /// <summary>The command, with input values substituted.</summary>
    [Id(3)] public required StepCommand Command { get; init; }

    /// <summary>Seconds until the process tree is killed.</summary>
    [Id(4)] public int TimeoutSeconds { get; init; } = 300;

    /// <summary>The working directory inside the sandbox.</summary>
    [Id(5)] public string WorkingDirectory { get; init; } = "/work";

    /// <summary>The step's potential impact.</summary>
    [Id(6)] public BlastRadius BlastRadius { get; init; }

    /// <summary>Whether the step always requires human approval.</summary>
    [Id(7)] public bool Critical { get; init; }

    /// <summary>Whether the step is destructive, which requires two approvals.</summary>
    [Id(8)] public bool Destructive { get; init; }

    /// <summary>Whether the step is safe to run more than once.</summary>
    [Id(9)] public bool Idempotent { get; init; }

    /// <summary>Whether the step is impossible to roll back.</summary>
    [Id(10)] public bool Irreversible { get; init; }

    /// <summary>Whether the step is rolled back as soon as it fails.</summary>
    [Id(11)] public bool RequiresRollback { get; init; }

    /// <summary>The step's rollback, if it has one.</summary>
    [Id(12)] public RollbackAction? Rollback { get; init; }

    /// <summary>The number of retries after the first attempt.</summary>
    [Id(13)] public int MaxRetries { get; init; }

    /// <summary>Seconds between a failure and its retry.</summary>
    [Id(14)] public int RetryBackoffSeconds { get; init; } = 5;

    /// <summary>The action to take after the last retry fails. It is never less strict than the profile requires.</summary>
    [Id(15)] public OnFailure OnFailure { get; init; }

    /// <summary>The credentials that the step can use, by ID.</summary>
    [Id(16)] public ImmutableArray<CredentialUse> Credentials { get; init; } = [];

    /// <summary>The conditions for success.</summary>
    [Id(17)] public StepExpectation Expect { get; init; } = new(0, null);

    /// <summary>Paths on the worker that are mounted read-write.</summary>
    [Id(18)] public ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>The host:port destinations that the step can reach.</summary>
    [Id(19)] public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>Declared targets for locks and budgets.</summary>
    [Id(20)] public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>The targets to lock, if not all of them. A read as another user locks no hosts, but policy rules on them still apply.</summary>
    [Id(160), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> LockedTargets { get; init; }

    /// <summary>The locks that the step needs.</summary>
    [JsonIgnore]
    public ImmutableArray<string> Locks => LockedTargets.IsDefault ? Targets : LockedTargets;

    /// <summary>The limit on how often the step can act on a target, if any.</summary>
    [Id(21)] public ActionBudget? ActionBudget { get; init; }

    /// <summary>The sandbox profile's name.</summary>
    [Id(22)] public required string SandboxProfile { get; init; }

    /// <summary>The policy decision, which is shown in advance and enforced.</summary>
    [Id(23)] public required PolicyDecision Decision { get; init; }

    /// <summary>The policy decision on the rollback command, if there is one.</summary>
    [Id(24)] public PolicyDecision? RollbackDecision { get; init; }

    /// <summary><c>none</c>, <c>automatic</c>, or the quorum.</summary>
    [Id(25)] public string ApprovalPolicy { get; init; } = "none";

    /// <summary>The quorum required to approve this step or a retry of it. The default is <c>1 of approver</c>.</summary>
    [Id(26)] public string Quorum { get; init; } = "1 of approver";

    /// <summary>SHA-256 (hex) of exactly what will run.</summary>
    [Id(27)] public required string Digest { get; init; }

    /// <summary>SHA-256 (hex) of exactly what the rollback will run, if there is one.</summary>
    [Id(28)] public string? RollbackDigest { get; init; }

    /// <summary>The name of the step's connector. Null means <c>command</c>, a private sandbox on the worker.</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Connector { get; init; }

    /// <summary>The <see cref="Target"/> if it is a group of hosts, in start order. Otherwise a default array.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<PlannedHost> Hosts { get => Target is PlannedHosts group ? group.Hosts : default; init => SetHosts(value); }

    /// <summary>The hosts for enumerating, because <see cref="Hosts"/> is a default array if there are none.</summary>
    [JsonIgnore] public ImmutableArray<PlannedHost> AllHosts => Hosts.IsDefault ? [] : Hosts;

    [JsonIgnore] public IEnumerable<string> HostNames => AllHosts.Select(host => host.Name);

    /// <summary>How the step rolls out across its hosts. Null if it has no hosts.</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Rollout? Rollout { get; init; }

    /// <summary>The units that the step can start, stop, restart and reload on the worker's machine. Default: none.</summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Services { get; init; }

    /// <summary>The ID that later steps use to read this step's outputs, or null.</summary>
    [Id(33), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StepId { get; init; }

    /// <summary>The outputs that the step captures for later steps. Default: none.</summary>
    [Id(34), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<StepOutputRule> Outputs { get; init; }

    /// <summary>
    /// The parts of the step that depend on earlier steps. The command contains placeholders until those steps have run. Null if there are no
    /// such parts.
    /// </summary>
    [Id(35), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepTemplate? Template { get; init; }

    /// <summary>The reason why the step is skipped, if the inputs alone determine that. Otherwise null.</summary>
    [Id(36), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Omitted { get; init; }

    /// <summary>The input files that the command refers to. Default: none.</summary>
    [Id(37), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<InputFile> Files { get; init; }

    /// <summary>
    /// Per-host outputs of earlier steps. The command keeps placeholders for them, and each host substitutes its own values. Default: none.
    /// </summary>
    [Id(38), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostValues> HostValues { get; init; }

    /// <summary>With <see cref="HostValues"/>, a preview or a loop: the other values substituted into the command template.</summary>
    [Id(39), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>The manual task or decision that replaces the command. Null for automated steps.</summary>
    [Id(45), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepQuestion? Ask { get; init; }

    /// <summary>
    /// The manual step's question, with its text taken from the command, where known values from earlier steps are already substituted.
    /// </summary>
    [JsonIgnore]
    public StepQuestion? Question => Ask is null ? null : Ask with { Text = Command.Argv[^1] };

    /// <summary>Names and patterns of the files in the step's folder that are stored as artifacts. Default: none.</summary>
    [Id(41), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Keep { get; init; }

    /// <summary>A description of the step's purpose and what to check, or null.</summary>
    [Id(42), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Description { get; init; }

    /// <summary>The hosts that this step applies to, in a group that continues without its failed hosts. Otherwise null.</summary>
    [Id(46), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedWave? Wave { get; init; }

    /// <summary>For a step in a group: the equivalent steps for other hosts, which are displayed as one step. Otherwise null.</summary>
    [Id(47), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedRepeat? Repeat { get; init; }

    /// <summary>The step's host in a queue that runs host by host. Null for any other step.</summary>
    [JsonIgnore] public string? QueueHost => Repeat?.LineStep is null ? null : Repeat.Hosts[0];

    /// <summary>Sorts steps as their lines were typed. It is the same for each host's copy of a line.</summary>
    [JsonIgnore] public int LineNumber => Repeat?.LineStep ?? Number;

    /// <summary>Whether the step follows a log after the run's last change, so that ending it is no failure.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsFollow { get; init; }

    /// <summary>The preview that approvers saw, and how to repeat it. Null if the step has no preview.</summary>
    [Id(48), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedPreview? Preview { get; init; }

    /// <summary>
    /// Whether the step is an automatic preview. The worker turns each of its Kubernetes changes into a dry run, and gives it no other
    /// network access, credentials or writable paths.
    /// </summary>
    [Id(105), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDryRun { get; init; }

    /// <summary>The undo that a requester can ask for although the step has no rollback. It is not part of the step's digest.</summary>
    [Id(780), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public OfferedUndo? OfferedUndo { get; init; }

    /// <summary>Whether the step's target saves what it changes, for a rollback or only for an undo.</summary>
    [JsonIgnore] public bool SavesChanges => Rollback is { Automatic: true } || OfferedUndo is not null;

    /// <summary>Whether the step's author declined its preview. Default: false.</summary>
    [Id(1400), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool DeclinesPreview { get; init; }

    /// <summary>Whether the step previews, saves or restores rows in its database.</summary>
    [JsonIgnore]
    public bool CapturesRows => Database is not null && (IsDryRun || Preview is { IsAuto: true } || Rollback is { Automatic: true });

    /// <summary>Additional hosts whose details the step can read but that it cannot act on. Default: none.</summary>
    [Id(49), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KnownHost> Inventory { get; init; }

    /// <summary>The user that the command runs as, through each host's privilege escalation program. Null means the SSH user.</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Become { get; init; }

    /// <summary>
    /// Whether the worker restricts the step to reading, for example with a read-only transaction. It only removes permissions, so it is not part
    /// of the step's digest.
    /// </summary>
    [Id(53), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EnforceReadOnly { get; init; }

    /// <summary>
    /// How far the plan treats the step as read-only although it depends on earlier steps. This is checked again when their values are
    /// known. Default: <c>none</c>.
    /// </summary>
    [Id(60), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ReadAssumption ReadAssumption { get; init; }

    /// <summary>Whether policy proved that the step only reads, as whichever user. It may still need approval. Default: false.</summary>
    [Id(150), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsProvenReadOnly { get; init; }

    /// <summary>Whether the step is neither a proven read nor an automatic preview.</summary>
    [JsonIgnore] public bool IsChange => !IsProvenReadOnly && !IsDryRun;

    /// <summary>Whether the step has the write login of its target. No grant of reads covers it.</summary>
    [JsonIgnore] public bool IsCloudChange => IsChange && WorkerTarget is not null && Login != Actors.Targets.TargetLogins.Read;

    /// <summary>The shell variables and working directory that the step shares with other steps. Null if it shares none.</summary>
    [Id(61), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedTerminal? Terminal { get; init; }

    /// <summary>The <see cref="Target"/> if it is a Kubernetes cluster, which the step reaches through the worker's proxy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedKubeCluster? Cluster { get => Target as PlannedKubeCluster; init => SetTarget(value); }

    /// <summary>The file that the worker transfers, with the effect that the command describes. Null for other steps.</summary>
    [Id(220), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public FileCopy? Copy { get; init; }

    /// <summary>The <see cref="Target"/> if it is a database, which receives the step's SQL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedDatabase? Database { get => Target as PlannedDatabase; init => SetTarget(value); }

    /// <summary>The one thing that the step acts on, or null. JSON has it in the field of its kind.</summary>
    [JsonIgnore] public IPlannedTarget? Target { get => _target; init => _target = value; }

    /// <summary>The <see cref="Target"/> if it is of any other kind, such as a cloud.</summary>
    [JsonPropertyName(TargetReference.Field), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedWorkerTarget? WorkerTarget { get => Target as PlannedWorkerTarget; init => SetTarget(value); }

    /// <summary>The login to <see cref="Target"/>: <c>read</c>, <c>none</c> or <c>check</c>. Null means the one that can make changes.</summary>
    [Id(940), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Login { get; init; }

    /// <summary>What is known about the directory that a typed command has brought. Null for other steps.</summary>
    [Id(941), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Runbooks.CommandFolder? TypedFolder { get; init; }

    /// <summary>Seconds between an interrupt and the kill when the step is stopped. Default: 0, which sends no interrupt.</summary>
    [Id(942), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int GraceSeconds { get; init; }

    /// <summary>Whether the plan has a copy of inventory entries for the step, which can become outdated.</summary>
    [JsonIgnore] public bool HasTargets => Target is not (null or PlannedHosts { Hosts.IsEmpty: true });

    /// <summary>The files and services of an automatic preview or rollback on hosts. Null for other steps.</summary>
    [Id(120), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedHostChange? HostChange { get; init; }

    /// <summary>The host change that the step makes. A preview step has that of its command, and makes none.</summary>
    [JsonIgnore] public PlannedHostChange? AppliedChange => IsDryRun ? null : HostChange;

    /// <summary>The inspection of an ad hoc change. A preview step has that of its command. Null for other steps.</summary>
    [Id(540), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public UnnumberedPreview? Inspection { get; init; }

    /// <summary>Whether the step is inspected under its own number, because it has no preview step.</summary>
    [JsonIgnore] public bool InspectsItself => Inspection is { IsForbidden: false } && Preview is null && !IsDryRun;

    /// <summary>Whether the command may depend on shell state that its text does not contain.</summary>
    [JsonIgnore] public bool HasOutsideState => Terminal is not (null or { Line.ReceivesState: false });

    /// <summary>Set if the step takes in or may receive private values.</summary>
    [Id(620), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedPrivacy? Privacy { get; init; }

    /// <summary>Whether only the run's requester, its owner, approvers and auditors get the output. It is not part of the step's digest.</summary>
    [Id(1300), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasPrivateOutput { get; init; }

    /// <summary>Whether the same holds for the step's artifacts.</summary>
    [Id(1301), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasPrivateFiles { get; init; }

    /// <summary>Set on hosts if the policy has its own credential files, or a read searches. It only restricts, so no digest covers it.</summary>
    [Id(1350), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public CredentialProtection? CredentialProtection { get; init; }

    /// <summary>Whether the worker also reports what will work on the host. Default: false.</summary>
    [Id(541), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool TestsHost { get; init; }

    /// <summary>The lockout guard on the step's hosts. Null if it has none.</summary>
    [Id(320), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedGuard? Guard { get; init; }

    /// <summary>The changes of a finished run that the step reverses. Null if the step runs its command.</summary>
    [Id(121), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedUndo? Undo { get; init; }

    /// <summary>The step of a finished run whose written rollback is this step's command. Otherwise null.</summary>
    [Id(230), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public UndoneSteps? RollbackOf { get; init; }

    /// <summary>Whether the step only reads, and runs again after the automatic rollback that follows its failure. Default: false.</summary>
    [Id(122), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsRepeatableCheck { get; init; }

    /// <summary>What a failed health check does. Null if it counts like any other failure.</summary>
    [Id(640), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public OnUnhealthy? OnUnhealthy { get; init; }

    /// <summary>Whether the step is a check of an included runbook that is not proven to only read. Default: false.</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsIncludedCheck { get; init; }

    /// <summary>Whether a failure that leaves nothing to roll back ends the run, because nobody is watching it. Default: false.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsUnattended { get; init; }

    /// <summary>Whether the step also runs when a failure or a cancellation stops the run after a change. Default: false.</summary>
    [Id(700), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsCleanup { get; init; }

    /// <summary>The loop that repeats the step, or null. A stored plan may have only the command with all items.</summary>
    [Id(920), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedLoop? Loop { get; init; }

    /// <summary>Whether each item of the step's loop is a command of its own.</summary>
    [JsonIgnore] public bool RunsByItem => Loop is { IsOneCommand: false };

    /// <summary>The condition that is left for the run to evaluate, for the whole step or for each item.</summary>
    [JsonIgnore] public string? Condition => Template?.When ?? Loop?.Item.When;

    /// <summary>Whether the run fails at its end if it has continued after a failure of this step. Default: false.</summary>
    [Id(921), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool FailsRunAtEnd { get; init; }

    /// <summary>Whether the author wants a person to look at a failure before any cleanup runs. Default: false.</summary>
    [Id(701), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool PausesBeforeCleanup { get; init; }

    /// <summary>Whether a pipeline in the step's scripts fails when a command that feeds it fails. Default: false.</summary>
    [Id(1460), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool ChecksPipelines { get; init; }

    /// <summary>Whether the step can make changes without locking its targets. Default: false.</summary>
    [Id(561), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool SkipsLocks { get; init; }

    /// <summary>The other runbooks whose requirements apply to the step, because it is included from them or undoes them. Default: none.</summary>
    [Id(175), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<SourceRunbook> SourceRunbooks { get; init; }

    /// <summary>Returns the first step that this automatic preview belongs to, or null if it is none.</summary>
    public PlannedStep? FindPreviewed(IEnumerable<PlannedStep> plan) =>
        IsDryRun && StepId is { } id ? plan.FirstOrDefault(other => other.Preview?.PreviewStepId == id) : null;
}

/// <summary>
/// How a step receives a credential: always as a file, and also as an environment variable if one is named. The lease lasts at most 300
/// seconds.
/// </summary>
[GenerateSerializer, Alias("cavra.credential-use"), Immutable]
public sealed record CredentialUse(string Id, string? Env, int TtlSeconds)
{
    /// <summary>The environment variable that receives the path of the credential's file. Default: none.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PathEnv { get; init; }

    /// <summary>For a secret input, its encrypted value, which only the server can decrypt. Null for a stored credential.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SealedValue { get; init; }
}

/// <summary>The conditions for success: the exit code, and a pattern that standard output must contain.</summary>
[GenerateSerializer, Alias("cavra.step-expectation"), Immutable]
public sealed record StepExpectation(int ExitCode, string? StdoutMatches);

/// <summary>At most <paramref name="Max"/> actions on one target within <paramref name="PerSeconds"/> seconds.</summary>
[GenerateSerializer, Alias("cavra.action-budget"), Immutable]
public sealed record ActionBudget(int PerSeconds, int Max);
