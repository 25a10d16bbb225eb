namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The state of a session after a sequence of events, according to the contract. It is immutable so that a reply can be checked against
/// every state that the request may have seen.
/// </summary>
internal sealed record ModelSession
{
    public required long Id { get; init; }

    public required ModelPlan Plan { get; init; }

    public required string RequestedBy { get; init; }

    /// <summary>Whether a schedule started the session.</summary>
    public bool IsScheduled { get; init; }

    public string State { get; init; } = "queued";

    public string? Reason { get; init; }

    public long LastEventId { get; init; }

    public DateTimeOffset LastEventAt { get; init; }

    /// <summary>The number of the current or next step.</summary>
    public int Cursor { get; init; } = 1;

    /// <summary>The step at which a user last resumed the session.</summary>
    public int ResumedAtStep { get; init; }

    public ImmutableArray<ModelStep> Steps { get; init; } = [];

    public ModelPlacement Placement { get; init; } = ModelPlacement.None;

    /// <summary>The number of assignments so far. The next assignment's fence is this value plus one.</summary>
    public int AssignmentCount { get; init; }

    /// <summary>The number of assignment attempts used in the current search for a worker.</summary>
    public int AssignmentRetries { get; init; }

    public ModelStepExecution? Execution { get; init; }

    public ImmutableArray<ModelGate> Gates { get; init; } = [];

    public ModelRollback? Rollback { get; init; }

    public bool IsPauseRequested { get; init; }

    public DateTimeOffset PausedAt { get; init; }

    /// <summary>The deadline by which a restarted worker can confirm that the step has stopped, which releases the withheld rollback.</summary>
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }

    /// <summary>Set while the next command waits for its targets. The session keeps its worker slot until this time.</summary>
    public DateTimeOffset? WaitUntil { get; init; }

    /// <summary>The event that must follow in the same commit.</summary>
    public RequiredFollowUp FollowUp { get; init; } = RequiredFollowUp.Nothing;

    public bool HasEnded => State is "completed" or "failed" or "cancelled";

    public ModelGate? OpenGate => Gates is [.., { IsOpen: true } last] ? last : null;

    public bool HasReadyWorker => Placement is { Kind: "held", Lost: false };

    /// <summary>The number of the next step to run, starting at the cursor. One past the last step if none remains.</summary>
    public int NextStep => Steps.FirstOrDefault(s => s.Number >= Cursor && s.IsUpcoming)?.Number ?? Steps.Length + 1;

    public ModelStep GetStep(int number) => Steps[number - 1];

    public ModelSession WithStep(int number, Func<ModelStep, ModelStep> change) =>
        this with
        {
            Steps = Steps.SetItem(number - 1, change(Steps[number - 1])),
        };

    public ModelSession WithGate(string approvalId, Func<ModelGate, ModelGate> change)
    {
        var index = Gates.Select((g, i) => (g, i)).Last(p => p.g.Id == approvalId).i;
        return this with { Gates = Gates.SetItem(index, change(Gates[index])) };
    }

    /// <summary>Returns the steps that a full rollback covers, last step first: those that ran and define a rollback.</summary>
    public ImmutableArray<int> GetStepsToRollBack(int? failedStep = null) =>
        [
            .. Steps
                .Reverse()
                .Where(s => CanRollBack(s.Number) && (s.Number != failedStep || Plan.Steps[s.Number - 1].RollbackOnFailure))
                .Select(s => s.Number),
        ];

    public bool CanRollBack(int number) => Plan.Steps[number - 1] is { HasRollback: true } && HasActed(number);

    public bool HasActed(int number) => Plan.Steps[number - 1].IsManual
        ? GetStep(number).State == "succeeded"
        : !GetStep(number).AttemptsWithEffects.IsEmpty && GetStep(number).State != "running";
}

internal sealed record ModelStep(int Number)
{
    public string State { get; init; } = "pending";

    public string? Reason { get; init; }

    public string? Outcome { get; init; }

    public int? ExitCode { get; init; }

    /// <summary>The number of the current, most recent or next attempt.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Whether policy ever decided on a command for this step.</summary>
    public bool HasRun { get; init; }

    /// <summary>The attempts that may have had side effects and have not been rolled back.</summary>
    public ImmutableSortedSet<int> AttemptsWithEffects { get; init; } = [];

    /// <summary>The keys of the attempts whose results were accepted.</summary>
    public ImmutableHashSet<string> Results { get; init; } = [];

    public int AutomaticRetries { get; init; }

    /// <summary><c>as_planned</c>, <c>human</c> or <c>none</c>.</summary>
    public string Approval { get; init; } = "as_planned";

    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>The result of the step's preview, or null before the preview has run.</summary>
    public string? PreviewResult { get; init; }

    /// <summary>The step's digest for each preview result.</summary>
    public ImmutableDictionary<string, string> Digests { get; init; } = ImmutableDictionary<string, string>.Empty;

    public int RollbackAttempt { get; init; }

    /// <summary>The key of the attempt whose outcome is unknown, if any.</summary>
    public string? UnknownAttemptKey { get; init; }

    public bool IsUpcoming => State is "pending" or "awaiting_approval" or "approved";
}

/// <summary>A session's assigned worker, or the state of its search for one.</summary>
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

/// <summary>A command that has been dispatched to a worker.</summary>
internal sealed record ModelStepExecution(string Assignment, int Step, int Attempt, bool IsRollback, DateTimeOffset ResultBy)
{
    public bool Started { get; init; }

    public int LastSeq { get; init; }

    public long Bytes { get; init; }

    /// <summary>Set when the command is being stopped for a rollback: the step to roll back, or 0 for all steps.</summary>
    public int? StopForRollbackStep { get; init; }

    /// <summary>The deadline for the command to stop, for a rollback or a pause.</summary>
    public DateTimeOffset? StopBy { get; init; }

    /// <summary>The key that identifies this attempt in a worker report.</summary>
    public string Key => $"{Assignment}/{Step}/{Attempt}{(IsRollback ? "/rollback" : "")}";
}

/// <summary>An approval of a session, as reconstructed from its events.</summary>
internal sealed record ModelGate(string Id, ImmutableArray<int> Steps, ImmutableArray<int> Attempts, string Digest, string Quorum)
{
    /// <summary>The zero-based index of the plan's gate, or -1 if the approval has no gate in the plan.</summary>
    public int Gate { get; init; } = -1;

    public string State { get; init; } = "pending";

    public string? Reason { get; init; }

    public ImmutableArray<ModelVote> Votes { get; init; } = [];

    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The number of earlier requests for this approval that expired without a decision.</summary>
    public int Unanswered { get; init; }

    public string? Successor { get; init; }

    public bool Automatic { get; init; }

    /// <summary>The worker that held the session when the approval was requested.</summary>
    public string? Worker { get; init; }

    public bool IsOpen => State is "pending" or "notified";

    public bool CoversAttempt(int step, int attempt) => Steps.IndexOf(step) is var index and >= 0 && Attempts[index] == attempt;
}

/// <summary>A vote, with the roles that the voter held at the time.</summary>
internal sealed record ModelVote(string By, bool Approved, ImmutableArray<string> Roles, DateTimeOffset At = default);

/// <summary>A rollback in progress.</summary>
internal sealed record ModelRollback(ImmutableArray<int> Remaining, string Then, string? Cause)
{
    /// <summary>
    /// Whether the rollback was requested during a pause. The events then do not show whether it came from a directive, which keeps the
    /// pause's reason, or from a manual rollback.
    /// </summary>
    public bool IsCauseAmbiguous { get; init; }
}

/// <summary>
/// The event that must follow, and the step that it concerns. <paramref name="Reason"/> is the session's reason after that event.
/// </summary>
internal sealed record RequiredFollowUp(string Kind, int Step = 0, string? Reason = null)
{
    public static RequiredFollowUp Nothing { get; } = new("nothing");

    /// <summary>The session must continue with the next item in the plan.</summary>
    public static RequiredFollowUp Forward { get; } = new("forward");

    public static RequiredFollowUp WorkerSearch { get; } = new("search");

    public ModelRollback? Rollback { get; init; }

    /// <summary>For a lost step, whether its work can no longer take effect.</summary>
    public bool HasStopped { get; init; }

    /// <summary>For a pause, whether it withholds a rollback until the restarted worker confirms that the step has stopped.</summary>
    public bool AwaitsConfirmation { get; init; }

    /// <summary>Whether the failure is handled late because the rest of the step's group ran first.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>For a retry, the group whose failed steps are also retried.</summary>
    public string? Group { get; init; }
}
