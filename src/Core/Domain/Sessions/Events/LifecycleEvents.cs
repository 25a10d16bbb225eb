using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>The run was created. This first event contains the run's immutable properties. The plan is stored separately, by digest.</summary>
internal sealed record SessionCreated : SessionEvent
{
    public override string Type => EventTypes.SessionCreated;
    public required string TicketId { get; init; }
    public required string RequestedBy { get; init; }

    /// <summary>The owner of the service account that requested the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RequestedByOwner { get; init; }

    /// <summary>The break-glass request that allowed the run to start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }

    /// <summary>What triggered the run and why. Null if a user started it without giving a reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionOrigin? Origin { get; init; }

    /// <summary>The input values. Null if there are none or they are too large to store.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GivenInputs? Inputs { get; init; }

    /// <summary>The requester's groups and the hosts that the run acts on. Absent for runs created by earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunFacts? Facts { get; init; }

    /// <summary>The investigation or paused run that this run belongs to. Absent for a standalone run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionId? ParentId { get; init; }
    public string? IdempotencyKey { get; init; }
    public required string RunbookId { get; init; }
    public required int RunbookVersion { get; init; }
    public required string RunbookDigest { get; init; }
    public required string PlanDigest { get; init; }
    public required string Title { get; init; }
    public required TargetEnvironment Environment { get; init; }
    public required EnvironmentProfile EnvironmentProfile { get; init; }
    public required ValidationMode ValidationMode { get; init; }
    public required string SandboxProfile { get; init; }
    public required int StepCount { get; init; }
    public required bool UseWorkers { get; init; }

    /// <summary>The W3C trace context that is the parent of all the run's spans.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Traceparent { get; init; }
}

/// <summary>The run is waiting for a worker. If it needs the worker for a rollback, its state does not change.</summary>
internal sealed record SessionQueued : ReasonedEvent
{
    public override string Type => EventTypes.SessionQueued;

    /// <summary>When the run times out in the queue.</summary>
    public required DateTimeOffset GiveUpAt { get; init; }
}

/// <summary>The run is paused and waiting for an operator. The reason is null if an operator paused it or a manual step needs an answer.</summary>
internal sealed record SessionPaused : ReasonedEvent
{
    public override string Type => EventTypes.SessionPaused;

    /// <summary>True if the run is waiting for a manual rollback. The rollback continues after someone answers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>Set when a rollback was withheld. It starts if the lost worker confirms by this time that the step has stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }
}

/// <summary>A paused run was resumed.</summary>
internal sealed record SessionResumed : ReasonedEvent
{
    public override string Type => EventTypes.SessionResumed;

    /// <summary>The number of the next step, or the last step's number plus one if no steps remain.</summary>
    public required int NextStep { get; init; }
}

/// <summary>
/// An operator requested a retry, rollback, cancel or resume. Also recorded for a <c>pause</c> that takes effect after the running step, and for a
/// manual <c>rollback</c> that must stop the running step first.
/// </summary>
internal sealed record SessionDirective : SessionEvent
{
    public override string Type => EventTypes.SessionDirective;
    public required string Directive { get; init; }

    /// <summary>The reason that the operator gave.</summary>
    public required string Reason { get; init; }

    /// <summary>The step number, if only one step is rolled back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? RollbackStep { get; init; }

    /// <summary>Deadline for stopping the running step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StopBy { get; init; }

    /// <summary>True if the action takes effect after the running step. A pause with a deadline stops that step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterStep { get; init; }

    /// <summary>In a rolling update, true if the hosts in progress finish all of their steps first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterHost { get; init; }
}

/// <summary>Base type of the events that end a run.</summary>
internal abstract record EndingEvent : ReasonedEvent
{
    /// <summary>Credential leases whose revocation was not confirmed when the run ended. The lease ledger records when they end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? OpenLeases { get; init; }
}

/// <summary>The run completed.</summary>
internal sealed record SessionCompleted : EndingEvent
{
    public override string Type => EventTypes.SessionCompleted;
}

/// <summary>The run failed.</summary>
internal sealed record SessionFailed : EndingEvent
{
    public override string Type => EventTypes.SessionFailed;
}

/// <summary>The run was cancelled by an operator or a backout.</summary>
internal sealed record SessionCancelled : EndingEvent
{
    public override string Type => EventTypes.SessionCancelled;
}
