using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// One step of a runbook, with its templates not yet substituted (see <c>InputSubstitution</c>). Only <see cref="StepFieldDefinitions"/>
/// should set its fields.
/// </summary>
public sealed record RunbookStep
{
    /// <summary>Names grow when the steps of a used runbook are included.</summary>
    internal const int MaxStoredNameLength = 512;

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);

    public string Name { get; internal set; } = "";
    public string? Description { get; internal set; }
    public StepCommand Command { get; internal set; } = new() { Argv = [""] };
    public TimeSpan Timeout { get; internal set; } = DefaultTimeout;

    /// <summary>Whether the step is an attended ad hoc command that sets no timeout.</summary>
    internal bool CanExtendTimeout { get; init; }
    public BlastRadius BlastRadius { get; internal set; } = BlastRadius.Low;
    public bool Critical { get; internal set; }
    public bool Destructive { get; internal set; }
    public bool Idempotent { get; internal set; }
    public bool Irreversible { get; internal set; }
    public double ConfidenceScore { get; internal set; }
    public double AutoApproveThreshold { get; internal set; } = 0.95;
    public bool RequiresRollback { get; internal set; }
    public RollbackCommand? Rollback { get; internal set; }
    public int? MaxRetries { get; internal set; }
    public TimeSpan RetryBackoff { get; internal set; } = TimeSpan.FromSeconds(5);
    public ImmutableArray<StepCredential> Credentials { get; internal set; } = [];
    public StepExpectation Expect { get; internal set; } = new(0, null);
    public OnFailure? OnFailure { get; internal set; }
    public string? Quorum { get; internal set; }
    public ImmutableArray<string> Writable { get; internal set; } = [];
    public ImmutableArray<string> Network { get; internal set; } = [];
    public ImmutableArray<string> Targets { get; internal set; } = [];
    public ActionBudget? ActionBudget { get; internal set; }
    public string Cwd { get; internal set; } = "/work";
    public string Connector { get; internal set; } = StepConnectorRegistry.Default;
    public ImmutableArray<string> Hosts { get; internal set; } = [];
    public ImmutableArray<string> Inventory { get; internal set; } = [];
    public string? Become { get; internal set; }
    public RolloutRule Rollout { get; internal set; } = RolloutRule.Default;
    public bool Lock { get; internal set; } = true;
    public ImmutableArray<string> Services { get; internal set; } = [];
    public StepFolder? Folder { get; internal set; }
    public StepPreview? Preview { get; internal set; }
    public string? StepId { get; internal set; }
    public ImmutableArray<StepOutputRule> Outputs { get; internal set; } = [];
    public ImmutableArray<string> Keep { get; internal set; } = [];

    /// <summary>The paths on the step's hosts that <c>rollback: auto</c> saves, in addition to those that the command names.</summary>
    public ImmutableArray<string> Files { get; internal set; } = [];

    /// <summary>The lockout guard that the author asked for.</summary>
    public PlannedGuard? Guard { get; internal set; }

    public string? When { get; internal set; }

    /// <summary>The name of the step's Kubernetes cluster, or null.</summary>
    public string? Cluster { get; internal set; }

    /// <summary>The step's namespace in its Kubernetes cluster, or null.</summary>
    public string? Namespace { get; internal set; }

    /// <summary>The name of the database that receives the step's SQL, or null.</summary>
    public string? Database { get; internal set; }

    /// <summary>The step's target as <c>KIND/NAME</c>, if its kind has no field of its own.</summary>
    public string? Target { get; internal set; }

    /// <summary>The number of rows that the step's SQL can change, or null for no limit.</summary>
    public int? MaxRows { get; internal set; }

    /// <summary>The name under which steps share shell variables and a working directory, or null if the step shares none.</summary>
    public string? Terminal { get; internal set; }

    /// <summary>
    /// The question or instructions of a manual step, or null if the step runs a command. The text, with templates unexpanded, is stored in
    /// the command.
    /// </summary>
    public StepQuestion? Ask { get; internal set; }
    public bool IsCheck { get; internal set; }

    /// <summary>
    /// The rolling update that the step belongs to, or null for a standalone step. A rolling update runs all of its steps on some hosts
    /// before it moves to the next hosts.
    /// </summary>
    public StepWave? Wave { get; internal set; }

    /// <summary>The step's path in the source document, or null if the path matches its position in the step list.</summary>
    internal string? SourcePath { get; set; }

    /// <inheritdoc cref="PlannedStep.IsCleanup"/>
    public bool IsCleanup { get; internal set; }

    /// <summary>The items for which the command is repeated. A template of a list stands for all of its items.</summary>
    public ImmutableArray<string> ForEach { get; internal set; } = [];

    /// <summary>Identifies the loop under which the step is nested. Null for any other step.</summary>
    public string? LoopKey { get; internal set; }

    /// <inheritdoc cref="PlannedStep.FailsRunAtEnd"/>
    public bool FailsRunAtEnd { get; internal set; }

    /// <inheritdoc cref="PlannedStep.Login"/>
    public string? Login { get; internal set; }

    /// <summary>The time between an interrupt and the kill when the step is stopped. Zero sends no interrupt.</summary>
    public TimeSpan Grace { get; internal set; }

    /// <inheritdoc cref="PlannedStep.TypedFolder"/>
    internal CommandFolder? TypedFolder { get; init; }

    /// <summary>Whether this is a preview step, added during planning to show what the next step would do.</summary>
    internal bool IsPreview { get; init; }

    /// <summary>Whether the step was generated for <c>preview: auto</c>.</summary>
    internal bool IsDryRun { get; init; }

    /// <summary>Whether the step says <c>preview: none</c>.</summary>
    internal bool DeclinesPreview { get; set; }

    /// <summary>Whether planning has set <see cref="Irreversible"/>, so that the author has not declined an undo.</summary>
    internal bool IsIrreversibleByDefault { get; init; }

    /// <summary>Whether the step gets an automatic rollback even where none is mandatory.</summary>
    internal bool InfersRollback { get; init; }

    /// <inheritdoc cref="PlannedStep.TestsHost"/>
    internal bool TestsHost { get; init; }

    /// <summary>The shell state of a line of <c>cavra shell</c>.</summary>
    internal PlannedTerminal? Prompt { get; init; }

    /// <summary>The file that an ad hoc step transfers. Authors cannot set it.</summary>
    internal FileCopy? Copy { get; init; }

    /// <summary>The standard input of an ad hoc step. Authors cannot set it.</summary>
    internal PipedInput? Input { get; init; }

    /// <summary>The options of a typed cluster command that runbooks cannot set.</summary>
    internal Kubernetes.TypedKubeOptions? TypedOptions { get; init; }

    /// <summary>The secret values of typed SQL. Authors cannot set them.</summary>
    internal Actors.Databases.SqlSecrets? SqlSecrets { get; init; }

    /// <summary>Whether planning has replaced the escaped quotes in the step's SQL or its rollback.</summary>
    internal bool HasRewrittenQuotes { get; init; }

    /// <summary>The changes of a finished run that the step reverses. Authors cannot set it.</summary>
    internal PlannedUndo? Undo { get; init; }

    /// <summary>See <see cref="PlannedStep.RollbackOf"/>. The command of such a step already contains its values.</summary>
    internal UndoneSteps? RollbackOf { get; init; }

    /// <summary>See <see cref="PlannedStep.SourceRunbooks"/>. Set before planning, and not stored.</summary>
    internal ImmutableArray<SourceRunbook> SourceRunbooks { get; init; } = [];

    /// <summary>The runbook whose steps replace this step. Always null after loading, when those steps have been included.</summary>
    internal UseStepDeclaration? Use { get; set; }

    /// <summary>Lists the targets that the step names, apart from its hosts. The names can contain templates.</summary>
    public IEnumerable<TargetReference> ListNamedTargets() => TargetReference.FromFields(Cluster, Database, Target);
}

/// <summary>The command that rolls back a step.</summary>
/// <param name="Command">The command to run, with templates unexpanded.</param>
/// <param name="Conditions">When the rollback may run: <c>failure</c> (automatically) and <c>manual</c>.</param>
public sealed record RollbackCommand(StepCommand Command, TimeSpan Timeout, ImmutableArray<string> Conditions)
{
    /// <summary>The user that the rollback runs as on its hosts. Defaults to the step's user.</summary>
    public string? Become { get; init; }

    /// <summary>
    /// The instructions for rolling back a manual step, or null if the rollback is a command. The text, with templates unexpanded, is
    /// stored in the command.
    /// </summary>
    public StepQuestion? Ask { get; init; }

    /// <summary>Whether the rollback is <c>auto</c>: the worker restores what the step changed.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>Whether the step got the rollback without its author asking for it.</summary>
    public bool IsDefault { get; init; }

    /// <summary>Whether the author of an ad hoc command would rather run it without this automatic rollback than not at all.</summary>
    public bool IsOptional { get; init; }
}

/// <summary>A credential that a step requests.</summary>
/// <param name="Id">The credential ID. A runbook never contains the secret itself.</param>
/// <param name="Env">The environment variable that receives the secret, or null to provide it only as a file.</param>
/// <param name="Ttl">The lease duration, at most five minutes.</param>
public sealed record StepCredential(string Id, string? Env, TimeSpan Ttl)
{
    public static readonly TimeSpan MaxTtl = TimeSpan.FromMinutes(5);

    /// <summary>The environment variable that receives the path of the credential's file, or null.</summary>
    public string? PathEnv { get; init; }

    /// <summary>The secret input that an undo takes over from its run, or null.</summary>
    internal string? SealedValue { get; init; }
}
