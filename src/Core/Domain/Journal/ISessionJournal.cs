using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Journal;

/// <summary>
/// The event log of sessions. An append is the commit point: it writes events, read-model rows, audit and outbox rows in one transaction,
/// batched with other pending appends (group commit). The database acts as a fence: if a session has two activations, only one can append.
/// </summary>
public interface ISessionJournal
{
    /// <summary>
    /// Appends the commit if the session's last sequence number is still <see cref="SessionCommit.ExpectedSeq"/>. Completes when the commit
    /// is durable or has definitely failed. Outcomes listed in <see cref="AppendOutcome"/> are returned, never thrown.
    /// </summary>
    ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit);

    /// <summary>
    /// Returns the plan and ordered events needed to rebuild a session, or null if it does not exist. Only the last output event of each
    /// (step, attempt, rollback) execution is included.
    /// </summary>
    Task<SessionHistory?> LoadHistoryAsync(SessionId session);

    /// <summary>
    /// Returns the sequence number of the session's last event, or 0 if the session does not exist. Reads one row, so it is much cheaper
    /// than <see cref="LoadHistoryAsync"/>.
    /// </summary>
    Task<long> GetLastSequenceAsync(SessionId session);
}

/// <summary>The result of appending a commit to the session journal.</summary>
public readonly record struct AppendResult(AppendOutcome Outcome, SessionId? OtherSession = null, IdempotencyRecord? EarlierRequest = null);

/// <summary>Everything that one session turn writes to the database.</summary>
public sealed record SessionCommit
{
    public required SessionId Session { get; init; }

    public required TenantId Tenant { get; init; }

    /// <summary>The last sequence number before this commit. Zero creates the session.</summary>
    public required long ExpectedSeq { get; init; }

    /// <summary>The new, hashed events. The first sequence number is one more than <see cref="ExpectedSeq"/>.</summary>
    public required ImmutableArray<StoredEvent> Events { get; init; }

    /// <summary>The session's read-model row after the commit.</summary>
    public required SessionRow Row { get; init; }

    /// <summary>The read-model rows of changed steps, or of all steps when the session is created.</summary>
    public ImmutableArray<StepRow> Steps { get; init; } = [];

    /// <summary>The hosts on which a step started or finished.</summary>
    public ImmutableArray<HostRow> Hosts { get; init; } = [];

    /// <summary>Assignment rows that changed.</summary>
    public ImmutableArray<AssignmentRow> Assignments { get; init; } = [];

    /// <summary>The plan. Set only when the session is created, and stored once per digest.</summary>
    public SessionPlan? Plan { get; init; }

    /// <summary>The idempotency mark of the request that caused this commit.</summary>
    public IdempotencyMark? Idempotency { get; init; }

    /// <summary>The HTTP status code to replay when the request is repeated.</summary>
    public int IdempotentStatus { get; init; } = 200;

    /// <summary>Audit rows (invariant I8).</summary>
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];

    /// <summary>The notifications to send.</summary>
    public ImmutableArray<OutboxRow> Outbox { get; init; } = [];

    /// <summary>The leases of local credentials to add to the ledger.</summary>
    public ImmutableArray<LeaseRow> Leases { get; init; } = [];

    /// <summary>The targets whose locks the session relies on from this commit on. The commit conflicts unless it holds all of them.</summary>
    public ImmutableArray<string> RequiredLocks { get; init; } = [];

    /// <summary>Whether the commit only warms up the journal. Its session does not exist, so its conflict is expected.</summary>
    public bool IsRehearsal { get; init; }
}

/// <summary>A new lease of a local credential.</summary>
public sealed record LeaseRow(LeaseFrame Lease, WorkerId Worker, DateTimeOffset At);

/// <summary>The read-model row of a session, with a column for each list filter. Static columns are written only on creation.</summary>
public sealed record SessionRow
{
    public required SessionState State { get; init; }
    public SessionReason? Reason { get; init; }
    public WorkerId? WorkerId { get; init; }
    public TransportChannel? TransportChannel { get; init; }
    public int? CurrentStep { get; init; }
    public int AssignmentRetryCount { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>The start time, while the session is queued for it.</summary>
    public DateTimeOffset? ScheduledFor { get; init; }

    public RunOutcome? Outcome { get; init; }

    /// <summary>The title of the request for all of a typed command's changes, if it differs from the command.</summary>
    public string? Headline { get; init; }

    /// <summary>The session's earliest deadline. Recovery reactivates sessions whose deadline has passed.</summary>
    public DateTimeOffset? DeadlineAt { get; init; }
    public bool IsActive => State is not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled);

    /// <summary>The immutable columns, written only when the session is created.</summary>
    public SessionStaticRow? Static { get; init; }
}

/// <summary>The columns of a session row that never change.</summary>
public sealed record SessionStaticRow
{
    public required string TicketId { get; init; }
    public required string RunbookId { get; init; }
    public required int RunbookVersion { get; init; }
    public required string RunbookDigest { get; init; }
    public required string PlanDigest { get; init; }
    public required ValidationMode ValidationMode { get; init; }
    public required TargetEnvironment Environment { get; init; }
    public required EnvironmentProfile EnvironmentProfile { get; init; }
    public required string SandboxProfile { get; init; }
    public string? IdempotencyKey { get; init; }
    public required string RequestedBy { get; init; }
    public SessionOrigin? Origin { get; init; }
    public SessionId? ParentId { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }
}

/// <summary>The read-model row of a step.</summary>
public sealed record StepRow
{
    public required int StepNumber { get; init; }
    public required StepState State { get; init; }
    public StepReason? Reason { get; init; }
    public StepOutcome? Outcome { get; init; }
    public int Attempt { get; init; }
    public int? ExitCode { get; init; }
    public long? ExecutionMs { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }
    public ImmutableArray<string> CredentialsUsed { get; init; } = [];

    /// <summary>The values from earlier steps that were substituted into the command, if any.</summary>
    public ImmutableArray<NamedValue> Values { get; init; } = [];

    /// <summary>The planned step that supplies the static columns. Set only when the session is created.</summary>
    public PlannedStep? Planned { get; init; }
}

/// <summary>A row of <c>host_history</c>.</summary>
public sealed record HostRow(int StepNumber, int Attempt, DateTimeOffset At, HostProgress Progress, bool IsRead = false);

/// <summary>A row of <c>agent_worker_assignments</c>.</summary>
public sealed record AssignmentRow
{
    public required AssignmentId AssignmentId { get; init; }
    public required WorkerId WorkerId { get; init; }
    public required int Attempt { get; init; }

    /// <summary>One of <c>assigned</c>, <c>acked</c>, <c>active</c>, <c>released</c> or <c>failed</c>.</summary>
    public required string Status { get; init; }
    public required DateTimeOffset AssignedAt { get; init; }
    public DateTimeOffset? AckedAt { get; init; }
    public DateTimeOffset? ReleasedAt { get; init; }
    public string? FailureReason { get; init; }
}

/// <summary>A notification in the outbox. The payload contains only IDs, a title and a link, never command text or output.</summary>
public sealed record OutboxRow(string EventType, string Key, string PayloadJson)
{
    /// <summary>The earliest delivery time, or null to deliver immediately.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Another event type whose subscribers also receive the notification, or null.</summary>
    public string? AlsoSentAs { get; init; }

    /// <summary>The event types whose incident the notification resolves. Their subscribers receive it if they keep incidents open.</summary>
    public ImmutableArray<string> Resolves { get; init; } = [];

    /// <summary>Whether every channel receives the notification, regardless of its events and filters.</summary>
    public bool IsAnnouncement { get; init; }

    /// <summary>Whether the notification is about the failure of an ad hoc command that only reads.</summary>
    public bool IsFailedAdHocRead { get; init; }
}

/// <summary>The stored plan and events from which a session is rebuilt.</summary>
public sealed record SessionHistory(TenantId Tenant, SessionPlan Plan, SessionStaticRow Static, ImmutableArray<StoredEvent> Events)
{
    /// <summary>The latest restore or failover that may have lost events of this active session, or null.</summary>
    public string? RestoreId { get; init; }
}
