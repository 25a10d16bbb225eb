namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The parts of a plan that the reference model needs. The model in this folder is written from the contract and the specification, uses
/// wire names, and shares no code with the grains that it checks.
/// </summary>
internal sealed record ModelPlan
{
    public required ImmutableArray<ModelPlannedStep> Steps { get; init; }

    public ImmutableArray<ModelPlannedGate> Gates { get; init; } = [];

    /// <summary><c>prod</c>, <c>staging</c> or <c>dev</c>.</summary>
    public string Environment { get; init; } = "dev";

    /// <summary><c>per_step</c>, <c>per_phase</c>, <c>critical_only</c> or <c>final_only</c>.</summary>
    public string ValidationMode { get; init; } = "critical_only";

    /// <summary>How long approvers have to decide.</summary>
    public TimeSpan Sla => Environment == "prod" ? TimeSpan.FromMinutes(10) : TimeSpan.FromMinutes(30);
}

internal sealed record ModelPlannedStep
{
    public required int Number { get; init; }

    public required string Digest { get; init; }

    /// <summary>
    /// The number of the step that previews this step's changes. The preview's result is subject to approval too, and becomes part of the
    /// digest.
    /// </summary>
    public int? PreviewStep { get; init; }

    /// <summary>The policy verdict: <c>allow</c>, <c>require_approval</c> or <c>deny</c>.</summary>
    public string Verdict { get; init; } = "allow";

    public string? RollbackDigest { get; init; }

    public bool HasRollback { get; init; }

    /// <summary>Whether the step's work stops when its processes on the worker exit.</summary>
    public bool IsLocal { get; init; } = true;

    /// <summary>Whether the step can change files outside its sandbox.</summary>
    public bool WritesOutside { get; init; }

    /// <summary>Whether a person performs the step and its rollback.</summary>
    public bool IsManual { get; init; }

    /// <summary>The time limit in seconds for the manual step, and in the next property for its rollback. Null means no limit.</summary>
    public int? AnswerTimeoutSeconds { get; init; }

    public int? ManualRollbackTimeoutSeconds { get; init; }

    /// <summary>Whether policy allows the rollback.</summary>
    public bool RollbackAllowed { get; init; } = true;

    /// <summary>Whether the rollback also applies when this step itself fails.</summary>
    public bool RollbackOnFailure { get; init; } = true;

    public bool IsIrreversible { get; init; }

    /// <summary><c>rollback</c>, <c>pause</c> or <c>fail</c>.</summary>
    public string OnFailure { get; init; } = "fail";

    public int MaxRetries { get; init; }

    public int BackoffSeconds { get; init; }

    public int TimeoutSeconds { get; init; } = 60;

    public int RollbackTimeoutSeconds { get; init; } = 30;

    /// <summary>
    /// Whether a retry requires human approval. True for critical and two-key steps, and for a blast radius of medium or higher.
    /// </summary>
    public bool RetryRequiresApproval { get; init; }

    /// <summary>The quorum for an approval that policy or a retry requires when no gate of the plan covers the step.</summary>
    public string Quorum { get; init; } = "1 of approver";

    public int ExpectedExitCode { get; init; }

    /// <summary>Whether the step declares targets, which are locked while it runs. Only such a step can have an action budget.</summary>
    public bool HasTargets { get; init; }

    public bool HasBudget { get; init; }

    /// <summary>
    /// The step's group, if the group continues without its failed hosts. The next property lists the hosts that the step runs for.
    /// </summary>
    public string? Group { get; init; }

    public ImmutableArray<string> GroupHosts { get; init; } = [];

    /// <summary>The number of failed hosts after which no further step of the group starts.</summary>
    public int StopAfter { get; init; } = 1;

    /// <summary>The number of hosts that the step runs on, or zero for a step that runs on the worker.</summary>
    public int HostCount { get; init; }

    public int MaxParallel { get; init; } = 1;

    public int Canary { get; init; }

    /// <summary>Returns a command's total time limit. For a step on hosts, each batch gets the timeout plus 20 s to connect.</summary>
    public TimeSpan GetTotalTimeout(int timeoutSeconds)
    {
        if (HostCount == 0) return TimeSpan.FromSeconds(timeoutSeconds);
        var rounds = Math.Ceiling((double)HostCount / MaxParallel) + Math.Ceiling((double)Canary / MaxParallel);
        return TimeSpan.FromSeconds(rounds * (timeoutSeconds + 20));
    }
}

/// <summary>
/// A gate of a plan that covers <paramref name="Steps"/> and comes before step <paramref name="BeforeStep"/>. A final gate uses one past the
/// last step.
/// </summary>
internal sealed record ModelPlannedGate(ImmutableArray<int> Steps, int BeforeStep, string Quorum, bool Automatic);
