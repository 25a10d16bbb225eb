using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// One step of a runbook. Templates are still in place; see <c>InputSubstitution</c>. <see cref="StepFields"/> reads and writes its fields; nobody
/// else sets them.
/// </summary>
public sealed record RunbookStep
{
    /// <summary>Default time limit.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);

#pragma warning disable CS1591 // StepFields says what each field means.
    public string Name { get; internal set; } = "";
    public string? Description { get; internal set; }
    public StepCommand Command { get; internal set; } = new() { Argv = [""] };
    public TimeSpan Timeout { get; internal set; } = DefaultTimeout;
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
    public string Connector { get; internal set; } = StepConnectorTable.Default;
    public ImmutableArray<string> Hosts { get; internal set; } = [];
    public ImmutableArray<string> Inventory { get; internal set; } = [];
    public string? Become { get; internal set; }
    public RolloutRule Rollout { get; internal set; } = RolloutRule.Careful;
    public bool Lock { get; internal set; } = true;
    public ImmutableArray<string> Services { get; internal set; } = [];
    public StepFolder? Folder { get; internal set; }
    public StepPreview? Preview { get; internal set; }
    public string? StepId { get; internal set; }
    public ImmutableArray<StepOutputRule> Outputs { get; internal set; } = [];
    public ImmutableArray<string> Keep { get; internal set; } = [];
    public string? When { get; internal set; }

    /// <summary>What people do or decide in place of a command; null for a step that runs. Its text, templates in place, is in the command.</summary>
    public StepQuestion? Ask { get; internal set; }
    public bool IsCheck { get; internal set; }
#pragma warning restore CS1591

    /// <summary>The steps with which it is done for some hosts, then for the next ones; null when it stands by itself.</summary>
    public StepWave? Wave { get; internal set; }

    /// <summary>Where its author wrote it, when that is not its place in the list of steps.</summary>
    internal string? Path { get; set; }

    /// <summary>In a plan: whether it shows what the step behind it would do.</summary>
    internal bool IsPreview { get; init; }

    /// <summary>The runbook whose steps belong in its place; null in every loaded runbook, which has them.</summary>
    internal StepUse? Use { get; set; }
}

/// <summary>Undoes a step.</summary>
/// <param name="Command">What runs, templates in place.</param>
/// <param name="Timeout">Time limit.</param>
/// <param name="Conditions"><c>failure</c> (automatic) and <c>manual</c>.</param>
public sealed record RollbackCommand(StepCommand Command, TimeSpan Timeout, ImmutableArray<string> Conditions)
{
    /// <summary>The account that it becomes on its hosts: that of the step where it names none.</summary>
    public string? Become { get; init; }

    /// <summary>What a person does to undo what a person did; null for a command. Its text, templates in place, is in the command.</summary>
    public StepQuestion? Ask { get; init; }
}

/// <summary>A credential a step asks for.</summary>
/// <param name="Id">Id; the secret itself never stands in a runbook.</param>
/// <param name="Env">Variable that holds it, or null for the file only.</param>
/// <param name="Ttl">Lease length, at most five minutes.</param>
public sealed record StepCredential(string Id, string? Env, TimeSpan Ttl)
{
    /// <summary>Longest lease.</summary>
    public static readonly TimeSpan MaxTtl = TimeSpan.FromMinutes(5);
}
