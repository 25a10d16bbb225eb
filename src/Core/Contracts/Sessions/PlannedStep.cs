using System.Text.Json.Serialization;
using Cavra.Actors.Policy;

namespace Cavra.Actors.Sessions;

/// <summary>One step of a plan: exactly what will run, under which rules.</summary>
[GenerateSerializer, Alias("cavra.planned-step"), Immutable]
public sealed record PlannedStep
{
    /// <summary>1..n across phases.</summary>
    [Id(0)] public required int Number { get; init; }

    /// <summary>The step's name in the runbook.</summary>
    [Id(1)] public required string Name { get; init; }

    /// <summary>Precheck, main or postcheck.</summary>
    [Id(2)] public required StepPhase Phase { get; init; }

    /// <summary>What runs, inputs in place.</summary>
    [Id(3)] public required StepCommand Command { get; init; }

    /// <summary>Seconds until the process tree is killed.</summary>
    [Id(4)] public int TimeoutSeconds { get; init; } = 300;

    /// <summary>The working directory inside the sandbox.</summary>
    [Id(5)] public string WorkingDirectory { get; init; } = "/work";

    /// <summary>How much it can harm.</summary>
    [Id(6)] public BlastRadius BlastRadius { get; init; }

    /// <summary>Always a human's decision.</summary>
    [Id(7)] public bool Critical { get; init; }

    /// <summary>Destroys something; two approvals.</summary>
    [Id(8)] public bool Destructive { get; init; }

    /// <summary>May run again without harm.</summary>
    [Id(9)] public bool Idempotent { get; init; }

    /// <summary>Cannot be taken back.</summary>
    [Id(10)] public bool Irreversible { get; init; }

    /// <summary>Rolled back as soon as it fails.</summary>
    [Id(11)] public bool RequiresRollback { get; init; }

    /// <summary>How it is taken back, if it can be.</summary>
    [Id(12)] public RollbackAction? Rollback { get; init; }

    /// <summary>Retries after the first run.</summary>
    [Id(13)] public int MaxRetries { get; init; }

    /// <summary>Seconds between a failure and its retry.</summary>
    [Id(14)] public int RetryBackoffSeconds { get; init; } = 5;

    /// <summary>What follows when retries are used up; never weaker than the profile.</summary>
    [Id(15)] public OnFailure OnFailure { get; init; }

    /// <summary>Credentials that the step may use, by id.</summary>
    [Id(16)] public ImmutableArray<CredentialUse> Credentials { get; init; } = [];

    /// <summary>What a good end looks like.</summary>
    [Id(17)] public StepExpectation Expect { get; init; } = new(0, null);

    /// <summary>Host paths bound read-write.</summary>
    [Id(18)] public ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>host:port targets that it may reach.</summary>
    [Id(19)] public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>Declared targets for locks and budgets.</summary>
    [Id(20)] public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>How often it may act on a target, if limited.</summary>
    [Id(21)] public ActionBudget? ActionBudget { get; init; }

    /// <summary>The sandbox profile's name.</summary>
    [Id(22)] public required string SandboxProfile { get; init; }

    /// <summary>The policy decision, shown before and enforced.</summary>
    [Id(23)] public required PolicyDecision Decision { get; init; }

    /// <summary>The policy decision on the rollback command, if there is one.</summary>
    [Id(24)] public PolicyDecision? RollbackDecision { get; init; }

    /// <summary><c>none</c>, <c>automatic</c>, or the quorum.</summary>
    [Id(25)] public string ApprovalPolicy { get; init; } = "none";

    /// <summary>The quorum that a human gate on this step needs, also a retry's; <c>1 of approver</c> by default.</summary>
    [Id(26)] public string Quorum { get; init; } = "1 of approver";

    /// <summary>SHA-256 (hex) of exactly what will run.</summary>
    [Id(27)] public required string Digest { get; init; }

    /// <summary>SHA-256 (hex) of exactly what the rollback will run, if there is one.</summary>
    [Id(28)] public string? RollbackDigest { get; init; }

    /// <summary>Where it acts: the name of its connector. Null: <c>command</c>, a private sandbox on the worker.</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Connector { get; init; }

    /// <summary>The hosts that it acts on, in the order in which they are begun. Default: it names none.</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<PlannedHost> Hosts { get; init; }

    /// <summary>How it goes from host to host; null without hosts.</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Rollout? Rollout { get; init; }

    /// <summary>Units that it may start, stop, restart and reload on the worker's machine. Default: none.</summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Services { get; init; }

    /// <summary>The name by which later steps read its outputs; null when none can.</summary>
    [Id(33), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StepId { get; init; }

    /// <summary>What it finds for later steps. Default: nothing.</summary>
    [Id(34), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<StepOutputRule> Outputs { get; init; }

    /// <summary>
    /// What of it is only known when earlier steps have run; until then its command holds names in place of values. Null: all is known.
    /// </summary>
    [Id(35), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepTemplate? Template { get; init; }

    /// <summary>Why it does not run, when the inputs alone decide that; else null.</summary>
    [Id(36), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Omitted { get; init; }

    /// <summary>Files that the run was given and that its command names. Default: none.</summary>
    [Id(37), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<InputFile> Files { get; init; }

    /// <summary>
    /// What earlier steps found on each of its hosts; its command keeps names in place of these, and every host takes its own. Default: nothing
    /// differs between hosts.
    /// </summary>
    [Id(38), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<HostValues> HostValues { get; init; }

    /// <summary>With <see cref="HostValues"/>: what else its template was filled with.</summary>
    [Id(39), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Values { get; init; }

    /// <summary>What people do or decide in place of a command; null for a step that runs.</summary>
    [Id(45), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepQuestion? Ask { get; init; }

    /// <summary>What it asks, with the values of earlier steps as far as they are known: these are in place in its command.</summary>
    [JsonIgnore]
    public StepQuestion? Question => Ask is null ? null : Ask with { Text = Command.Argv[^1] };

    /// <summary>Its command as people see it: of a manual step, what it asks; of a playbook, the program that runs it.</summary>
    [JsonIgnore]
    public StepCommand ShownCommand => Ask is not null ? StepQuestion.Shown(Command)
        : Connector == "ansible" ? new StepCommand { Argv = ["ansible-playbook", .. Command.Argv] }
        : Command;

    /// <summary>Files that it leaves and that are stored with the run: names and patterns in its folder. Default: none.</summary>
    [Id(41), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Keep { get; init; }

    /// <summary>What it is for and what to look at, for people; or null.</summary>
    [Id(42), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Description { get; init; }

    /// <summary>For which hosts of a group it is done, when the group goes on without hosts that fail; else null.</summary>
    [Id(46), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedWave? Wave { get; init; }

    /// <summary>For a step of a group: which steps do the same for other hosts. People are shown one of them; else null.</summary>
    [Id(47), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedRepeat? Repeat { get; init; }

    /// <summary>What people saw of its effect before they decided, and how to see it again; null when it has no preview.</summary>
    [Id(48), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedPreview? Preview { get; init; }

    /// <summary>Hosts that it knows of beside its own, and on which it cannot act. Default: none.</summary>
    [Id(49), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<KnownHost> Inventory { get; init; }

    /// <summary>The account that its command gets on its hosts, by the program that each host names. Null: the account that logs in.</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Become { get; init; }

    /// <summary>
    /// Whether the worker restricts the step to reading, for example with a read-only transaction. It only removes permissions, so it is not part
    /// of the step's digest.
    /// </summary>
    [Id(53), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EnforceReadOnly { get; init; }
}

/// <summary>A rollback command.</summary>
[GenerateSerializer, Alias("cavra.rollback-action"), Immutable]
public sealed record RollbackAction(StepCommand Command, int TimeoutSeconds, ImmutableArray<string> Conditions)
{
    /// <summary>The account that it gets on its hosts. Null: the account that logs in.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Become { get; init; }

    /// <summary>What a person does to take it back, in place of a command; null for one that runs.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StepQuestion? Ask { get; init; }

    /// <summary>What it asks, with the values that are known by now.</summary>
    [JsonIgnore]
    public StepQuestion? Question => Ask is null ? null : Ask with { Text = Command.Argv[^1] };

    /// <summary>It as people see it: of a person's part, what is asked.</summary>
    [JsonIgnore]
    public RollbackAction Shown => Ask is null ? this : this with { Command = StepQuestion.Shown(Command), Ask = Question };
}

/// <summary>A credential's use by a step: file always, environment variable when named, lease length in seconds (at most 300).</summary>
[GenerateSerializer, Alias("cavra.credential-use"), Immutable]
public sealed record CredentialUse(string Id, string? Env, int TtlSeconds);

/// <summary>What a good end looks like: the exit code, and a pattern that standard output must contain.</summary>
[GenerateSerializer, Alias("cavra.step-expectation"), Immutable]
public sealed record StepExpectation(int ExitCode, string? StdoutMatches);

/// <summary>At most <paramref name="Max"/> actions on one target within <paramref name="PerSeconds"/> seconds.</summary>
[GenerateSerializer, Alias("cavra.action-budget"), Immutable]
public sealed record ActionBudget(int PerSeconds, int Max);
