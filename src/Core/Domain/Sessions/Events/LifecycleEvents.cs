using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>The first event, with everything that never changes. The plan is stored once by its digest.</summary>
internal sealed record SessionCreated : SessionEvent
{
    public override string Type => EventTypes.SessionCreated;
    public required string TicketId { get; init; }
    public required string RequestedBy { get; init; }

    /// <summary>The owner of the service account that requested the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RequestedByOwner { get; init; }

    /// <summary>The break-glass that allowed the start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }

    /// <summary>What requested the run, and why; null for a person who gave no reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionOrigin? Origin { get; init; }

    /// <summary>The runbook's inputs; null for none, or for more than is kept.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GivenInputs? Inputs { get; init; }

    /// <summary>Who requested it in which groups, and on which hosts it acts; absent from runs of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunFacts? Facts { get; init; }

    /// <summary>The investigation or paused run that it belongs to; absent for a run of its own.</summary>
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

    /// <summary>The parent (W3C) of all spans of the session.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Traceparent { get; init; }
}

/// <summary>The session waits for a worker; in a rollback without one, its state stays as it is.</summary>
internal sealed record SessionQueued : ReasonedEvent
{
    public override string Type => EventTypes.SessionQueued;

    /// <summary>When it stops waiting.</summary>
    public required DateTimeOffset GiveUpAt { get; init; }
}

/// <summary>The session waits for a directive. The reason is null when an operator paused it, or when a step asks.</summary>
internal sealed record SessionPaused : ReasonedEvent
{
    public override string Type => EventTypes.SessionPaused;

    /// <summary>Whether it waits for a person who takes the step back; the rollback goes on with the answer.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>Set when a rollback was withheld. It starts if the lost worker confirms by this time that the step has stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }
}

/// <summary>A paused session continues.</summary>
internal sealed record SessionResumed : ReasonedEvent
{
    public override string Type => EventTypes.SessionResumed;

    /// <summary>The next step; one past the last when none is left.</summary>
    public required int NextStep { get; init; }
}

/// <summary>
/// An operator's word: retry, rollback, cancel or resume; also <c>pause</c>, when it takes effect after the running step, and a manual
/// <c>rollback</c> that must stop the running step first.
/// </summary>
internal sealed record SessionDirective : SessionEvent
{
    public override string Type => EventTypes.SessionDirective;
    public required string Directive { get; init; }

    /// <summary>The operator's words.</summary>
    public required string Reason { get; init; }

    /// <summary>For a rollback of one step: its number.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? RollbackStep { get; init; }

    /// <summary>The deadline for stopping the running step first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StopBy { get; init; }

    /// <summary>True when it takes effect after the running step. A pause with a deadline ends that step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterStep { get; init; }

    /// <summary>In a group of steps for one host after the other: the hosts that have begun get all of them first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterHost { get; init; }
}

/// <summary>The session ends.</summary>
internal abstract record EndingEvent : ReasonedEvent
{
    /// <summary>Credential leases that were not proven over by then; the ledger has their end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? OpenLeases { get; init; }
}

/// <summary>Ended well.</summary>
internal sealed record SessionCompleted : EndingEvent
{
    public override string Type => EventTypes.SessionCompleted;
}

/// <summary>Ended badly.</summary>
internal sealed record SessionFailed : EndingEvent
{
    public override string Type => EventTypes.SessionFailed;
}

/// <summary>Ended by an operator or a backout.</summary>
internal sealed record SessionCancelled : EndingEvent
{
    public override string Type => EventTypes.SessionCancelled;
}
