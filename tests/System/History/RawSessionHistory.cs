using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.SystemTests.History;

/// <summary>All database rows of one session, as input for the history checker.</summary>
internal sealed record RawSessionHistory
{
    public required TenantId Tenant { get; init; }
    public required SessionColumns Row { get; init; }
    public required SessionPlan Plan { get; init; }
    public required ImmutableArray<EventRow> Events { get; init; }
    public required ImmutableArray<StepColumns> Steps { get; init; }
    public required ImmutableArray<AssignmentColumns> Assignments { get; init; }
    public required ImmutableArray<ApprovalColumns> Approvals { get; init; }

    /// <summary>The audit rows of the session and its approvals, oldest first.</summary>
    public required ImmutableArray<AuditRow> Audit { get; init; }

    public SessionId Id => Row.Id;
}

/// <summary>A row of <c>execution_sessions</c>.</summary>
internal sealed record SessionColumns
{
    public required SessionId Id { get; init; }
    public required string TicketId { get; init; }
    public required string State { get; init; }
    public string? Reason { get; init; }
    public required bool Live { get; init; }
    public string? WorkerId { get; init; }
    public string? TransportChannel { get; init; }
    public int? CurrentStep { get; init; }
    public required long LastEventSeq { get; init; }
    public required ImmutableArray<byte> HeadHash { get; init; }
    public required int AssignmentRetryCount { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }
    public bool IsAdHocCommand { get; init; }
}

/// <summary>A stored event and the transaction that wrote it.</summary>
internal sealed record EventRow(StoredEvent Stored, string Tenant, long Transaction);

/// <summary>A row of <c>execution_steps</c>.</summary>
internal sealed record StepColumns(
    int Number,
    string State,
    string? Reason,
    string? Outcome,
    int Attempt,
    int? ExitCode,
    long? ExecutionMs,
    DateTimeOffset? StartedAt,
    DateTimeOffset? CompletedAt
);

/// <summary>A row of <c>agent_worker_assignments</c>.</summary>
internal sealed record AssignmentColumns(string Id, string WorkerId, int Attempt, string Status);

/// <summary>A row of <c>approval_tasks</c>.</summary>
internal sealed record ApprovalColumns(string Id, string State, bool Undecided, string Digest);

/// <summary>An audit row and the transaction that wrote it.</summary>
internal sealed record AuditRow(
    long Id,
    DateTimeOffset At,
    string Actor,
    string Action,
    string Object,
    string Outcome,
    string? Detail,
    long Transaction
);
