namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// What the reference model knows of a plan. The model (this folder) is written from the contract and the spec, in the words of the wire, and uses
/// nothing of the grains: it is what they are held against.
/// </summary>
internal sealed record PlanFacts
{
    public required ImmutableArray<StepFacts> Steps { get; init; }

    public ImmutableArray<GateFacts> Gates { get; init; } = [];

    /// <summary><c>prod</c>, <c>staging</c> or <c>dev</c>.</summary>
    public string Environment { get; init; } = "dev";

    /// <summary><c>per_step</c>, <c>per_phase</c>, <c>critical_only</c> or <c>final_only</c>.</summary>
    public string ValidationMode { get; init; } = "critical_only";

    /// <summary>How long people have.</summary>
    public TimeSpan Sla => Environment == "prod" ? TimeSpan.FromMinutes(10) : TimeSpan.FromMinutes(30);
}

/// <summary>One step of a plan.</summary>
internal sealed record StepFacts
{
    public required int Number { get; init; }

    public required string Digest { get; init; }

    /// <summary>The step that shows beforehand what this one would do: its result is decided on too, and is in the digest from then on.</summary>
    public int? ShownBy { get; init; }

    /// <summary>Policy's verdict: <c>allow</c>, <c>require_approval</c> or <c>deny</c>.</summary>
    public string Verdict { get; init; } = "allow";

    public string? RollbackDigest { get; init; }

    public bool HasRollback { get; init; }

    /// <summary>Whether its work ends with its processes on the worker.</summary>
    public bool IsLocal { get; init; } = true;

    /// <summary>Whether it can change files outside its sandbox.</summary>
    public bool WritesOutside { get; init; }

    /// <summary>Whether people do the step, and take it back.</summary>
    public bool IsAsked { get; init; }

    /// <summary>Seconds that they have to do it, and to take it back; null for as long as it takes.</summary>
    public int? AnsweredWithin { get; init; }

    public int? TakenBackWithin { get; init; }

    /// <summary>Whether policy lets the rollback run.</summary>
    public bool RollbackAllowed { get; init; } = true;

    /// <summary>Whether the rollback is meant for a failure of this very step.</summary>
    public bool RollbackOnFailure { get; init; } = true;

    /// <summary><c>rollback</c>, <c>pause</c> or <c>fail</c>.</summary>
    public string OnFailure { get; init; } = "fail";

    public int MaxRetries { get; init; }

    public int BackoffSeconds { get; init; }

    public int TimeoutSeconds { get; init; } = 60;

    public int RollbackTimeoutSeconds { get; init; } = 30;

    /// <summary>Critical, two-key, or medium blast and above: run again only after a human said so.</summary>
    public bool HumanForRetry { get; init; }

    /// <summary>Who has to agree when policy or a retry asks and no gate of the plan does.</summary>
    public string Quorum { get; init; } = "1 of approver";

    public int ExpectedExitCode { get; init; }

    /// <summary>Whether it declares targets, which are locked, and (then) whether it has a budget for acting on them.</summary>
    public bool HasTargets { get; init; }

    public bool HasBudget { get; init; }

    /// <summary>The group that it belongs to, when that goes on without hosts that fail; with the hosts that the step is done for.</summary>
    public string? Group { get; init; }

    public ImmutableArray<string> DoneFor { get; init; } = [];

    /// <summary>Failed hosts of the group after which nothing of it begins any more.</summary>
    public int StopAfter { get; init; } = 1;

    /// <summary>How many hosts it runs on; none for a step that runs at the worker.</summary>
    public int Hosts { get; init; }

    public int AtOnce { get; init; } = 1;

    public int Canary { get; init; }

    /// <summary>A command's time limit; on hosts that of each round of them, with 20 s for connecting to each.</summary>
    public TimeSpan Longest(int timeoutSeconds)
    {
        if (Hosts == 0) return TimeSpan.FromSeconds(timeoutSeconds);
        var rounds = Math.Ceiling((double)Hosts / AtOnce) + Math.Ceiling((double)Canary / AtOnce);
        return TimeSpan.FromSeconds(rounds * (timeoutSeconds + 20));
    }
}

/// <summary>A gate of a plan: before step <paramref name="Before"/> (one past the last: before the end) it covers <paramref name="Steps"/>.</summary>
internal sealed record GateFacts(ImmutableArray<int> Steps, int Before, string Quorum, bool Automatic);
