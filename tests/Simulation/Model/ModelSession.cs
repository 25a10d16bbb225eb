namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// A session as the contract describes it, after some events. Immutable, so that an answer can be held against every state that it may have seen.
/// </summary>
internal sealed record ModelSession
{
    public required long Id { get; init; }

    public required PlanFacts Plan { get; init; }

    public required string RequestedBy { get; init; }

    public string State { get; init; } = "queued";

    public string? Reason { get; init; }

    public long LastId { get; init; }

    public DateTimeOffset LastAt { get; init; }

    /// <summary>The step that runs or comes next.</summary>
    public int Cursor { get; init; } = 1;

    /// <summary>The step with which a person let it go on last.</summary>
    public int ResumedAt { get; init; }

    public ImmutableArray<ModelStep> Steps { get; init; } = [];

    public ModelPlacement Placement { get; init; } = ModelPlacement.None;

    /// <summary>Assignments so far; the fence of the next one is one more.</summary>
    public int Fences { get; init; }

    /// <summary>Attempts used in this search for a worker.</summary>
    public int Retries { get; init; }

    public ModelRun? Run { get; init; }

    public ImmutableArray<ModelGate> Gates { get; init; } = [];

    public ModelRollback? Rollback { get; init; }

    public bool PauseAsked { get; init; }

    public DateTimeOffset PausedAt { get; init; }

    /// <summary>Until when a restarted worker can release the rollback that the pause withholds.</summary>
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }

    /// <summary>Set while the next command waits for its targets: until when the worker's place is kept over that.</summary>
    public DateTimeOffset? WaitUntil { get; init; }

    /// <summary>What has to follow in the same commit.</summary>
    public Debt Owes { get; init; } = Debt.Nothing;

    public bool Ended => State is "completed" or "failed" or "cancelled";

    public ModelGate? Open => Gates is [.., { Open: true } last] ? last : null;

    public bool Ready => Placement is { Kind: "held", Lost: false };

    /// <summary>The next step to run, from the cursor on; one past the last when there is none.</summary>
    public int Next => Steps.FirstOrDefault(s => s.Number >= Cursor && s.Ahead)?.Number ?? Steps.Length + 1;

    public ModelStep StepAt(int number) => Steps[number - 1];

    public ModelSession With(int number, Func<ModelStep, ModelStep> change) =>
        this with
        {
            Steps = Steps.SetItem(number - 1, change(Steps[number - 1])),
        };

    public ModelSession With(string gate, Func<ModelGate, ModelGate> change)
    {
        var at = Gates.Select((g, i) => (g, i)).Last(p => p.g.Id == gate).i;
        return this with { Gates = Gates.SetItem(at, change(Gates[at])) };
    }

    /// <summary>
    /// Steps that a rollback of everything takes back, in its order: what ran and says how, last first.
    /// </summary>
    public ImmutableArray<int> ToTakeBack(int? failed = null) =>
        [
            .. Steps
                .Reverse()
                .Where(s => CanTakeBack(s.Number) && (s.Number != failed || Plan.Steps[s.Number - 1].RollbackOnFailure))
                .Select(s => s.Number),
        ];

    public bool CanTakeBack(int number) => Plan.Steps[number - 1] is { HasRollback: true } facts
        && (facts.IsAsked ? StepAt(number).State == "succeeded" : !StepAt(number).Acted.IsEmpty && StepAt(number).State != "running");
}

/// <summary>One step of a session.</summary>
internal sealed record ModelStep(int Number)
{
    public string State { get; init; } = "pending";

    public string? Reason { get; init; }

    public string? Outcome { get; init; }

    public int? ExitCode { get; init; }

    /// <summary>The attempt that runs, ran last or comes next.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Whether a command of it was ever decided.</summary>
    public bool Ran { get; init; }

    /// <summary>Attempts that may have changed something and were not taken back since.</summary>
    public ImmutableSortedSet<int> Acted { get; init; } = [];

    /// <summary>Results that were taken.</summary>
    public ImmutableHashSet<string> Results { get; init; } = [];

    public int AutomaticRetries { get; init; }

    /// <summary><c>as_planned</c>, <c>human</c> or <c>none</c>.</summary>
    public string Approval { get; init; } = "as_planned";

    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>What its preview showed; null before that.</summary>
    public string? Seen { get; init; }

    /// <summary>The digest of the step, by what its preview showed.</summary>
    public ImmutableDictionary<string, string> Digests { get; init; } = ImmutableDictionary<string, string>.Empty;

    public int RollbackAttempt { get; init; }

    /// <summary>The run whose end nobody knows.</summary>
    public string? Unknown { get; init; }

    public bool Ahead => State is "pending" or "awaiting_approval" or "approved";
}

/// <summary>The worker that a session has, or the search for one.</summary>
internal sealed record ModelPlacement(string Kind)
{
    public static ModelPlacement None { get; } = new("none");

    public string? Worker { get; init; }

    public string? Assignment { get; init; }

    public bool Lost { get; init; }

    public DateTimeOffset? NotBefore { get; init; }

    public DateTimeOffset? GiveUpAt { get; init; }

    public DateTimeOffset? AckBy { get; init; }

    public bool HasWorker => Kind is "offered" or "held";
}

/// <summary>A command that is out at a worker.</summary>
internal sealed record ModelRun(string Assignment, int Step, int Attempt, bool IsRollback, DateTimeOffset ResultBy)
{
    public bool Started { get; init; }

    public int LastSeq { get; init; }

    public long Bytes { get; init; }

    /// <summary>Set when it is to be stopped for a rollback: of this step, or (0) of all.</summary>
    public int? StopFor { get; init; }

    /// <summary>When it must have ended, for a rollback or for a pause.</summary>
    public DateTimeOffset? StopBy { get; init; }

    /// <summary>What names the run in a report.</summary>
    public string Key => $"{Assignment}/{Step}/{Attempt}{(IsRollback ? "/rollback" : "")}";
}

/// <summary>An approval of a session, as its events tell.</summary>
internal sealed record ModelGate(string Id, ImmutableArray<int> Steps, ImmutableArray<int> Attempts, string Digest, string Quorum)
{
    /// <summary>The plan's gate, from 0; -1 when the plan has none for it.</summary>
    public int Gate { get; init; } = -1;

    public string State { get; init; } = "pending";

    public string? Reason { get; init; }

    public ImmutableArray<ModelVote> Votes { get; init; } = [];

    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>How often people were asked before it, and did not answer.</summary>
    public int Unanswered { get; init; }

    public string? Successor { get; init; }

    public bool Automatic { get; init; }

    /// <summary>The worker that held the session when it was asked for.</summary>
    public string? Worker { get; init; }

    public bool Open => State is "pending" or "notified";

    public bool Covers(int step, int attempt) => Steps.IndexOf(step) is var at and >= 0 && Attempts[at] == attempt;
}

/// <summary>A vote, with the roles that its voter held.</summary>
internal sealed record ModelVote(string By, bool Approved, ImmutableArray<string> Held);

/// <summary>A rollback under way.</summary>
internal sealed record ModelRollback(ImmutableArray<int> Remaining, string Then, string? Cause)
{
    /// <summary>Asked for in a pause: whether by directive (the pause's reason) or by hand, the events do not tell.</summary>
    public bool CauseOpen { get; init; }
}

/// <summary>What has to follow, and about which step; <paramref name="Reason"/> is the session's reason afterwards.</summary>
internal sealed record Debt(string Kind, int Step = 0, string? Reason = null)
{
    public static Debt Nothing { get; } = new("nothing");

    /// <summary>What comes next in the plan.</summary>
    public static Debt Forward { get; } = new("forward");

    public static Debt Search { get; } = new("search");

    public ModelRollback? Rollback { get; init; }

    /// <summary>For a lost run: whether its work can no longer take effect.</summary>
    public bool HasStopped { get; init; }

    /// <summary>For a pause: whether it withholds a rollback that the restarted worker can release.</summary>
    public bool AwaitsConfirmation { get; init; }

    /// <summary>Whether the step failed long ago, and the rest of its group was done first.</summary>
    public bool IsLate { get; init; }

    /// <summary>Of a retry: the group whose failed steps are run again too.</summary>
    public string? Group { get; init; }
}
