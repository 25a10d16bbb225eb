using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Journal;

/// <summary>What must be woken after a start; unscoped by tenant, for grains only.</summary>
public interface IRecoveryReader
{
    /// <summary>
    /// Live sessions above <paramref name="after"/>, in order of id; with <paramref name="dueBefore"/> only those whose deadline lies before it.
    /// </summary>
    Task<IReadOnlyList<SessionId>> LiveSessions(SessionId after, int limit, DateTimeOffset? dueBefore);

    /// <summary>Open approval tasks above <paramref name="after"/>, in order of id.</summary>
    Task<IReadOnlyList<ApprovalId>> OpenApprovals(ApprovalId? after, int limit);
}

/// <summary>Approval tasks as rows with a version; the version is the fence.</summary>
public interface IApprovalStore
{
    /// <summary>The task; null when there is none.</summary>
    Task<Approval?> Load(ApprovalId id);

    /// <summary>
    /// Writes the task if the stored version is <c>task.Version - 1</c> (0: none). Audit and outbox rows go in the same transaction.
    /// </summary>
    ValueTask<AppendOutcome> Save(Approval task, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);
}

/// <summary>Registered workers as rows with a version.</summary>
public interface IWorkerStore
{
    /// <summary>The worker; null when it never registered.</summary>
    Task<WorkerRecord?> Load(WorkerId id);

    /// <summary>All of them.</summary>
    Task<IReadOnlyList<WorkerRecord>> All();

    /// <summary>Assignments that are not released or failed, from <c>agent_worker_assignments</c>.</summary>
    Task<IReadOnlyList<OpenAssignment>> OpenAssignments(WorkerId id);

    /// <summary>Writes the worker if the stored version is <c>record.Version - 1</c> (0: none), with audit rows.</summary>
    ValueTask<AppendOutcome> Save(WorkerRecord record, IReadOnlyList<AuditEntry> audit);
}

/// <summary>What is durable of a worker: registration and administrative state; heartbeats are not.</summary>
public sealed record WorkerRecord
{
    /// <summary>The worker.</summary>
    public required WorkerId WorkerId { get; init; }

    /// <summary>The row's version; every change is one more.</summary>
    public required long Version { get; init; }

    /// <summary>What it registered with.</summary>
    public required AgentRegistration Registration { get; init; }

    /// <summary>idle, errored, offline or draining; assigned and executing are derived.</summary>
    public required WorkerState State { get; init; }

    /// <summary>Why, e.g. the drain's reason.</summary>
    public string? Reason { get; init; }

    /// <summary>When it first registered.</summary>
    public required DateTimeOffset RegisteredAt { get; init; }

    /// <summary>When the row was written.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>When it last went errored or offline.</summary>
    public DateTimeOffset? LastBadAt { get; init; }

    /// <summary>False after it left.</summary>
    public bool Registered { get; init; } = true;
}

/// <summary>An assignment that still holds a place.</summary>
public sealed record OpenAssignment(AssignmentId AssignmentId, SessionId SessionId, TenantId Tenant);

/// <summary>Runbook versions.</summary>
public interface IRunbookStore
{
    /// <summary>Newest version of each of a tenant's runbooks.</summary>
    Task<IReadOnlyList<RunbookDocument>> Newest(TenantId tenant);

    /// <summary>One version; the newest when null.</summary>
    Task<RunbookDocument?> Load(TenantId tenant, string runbookId, int? version);

    /// <summary>
    /// Adds a version, with its audit row; <see cref="AppendOutcome.Conflict"/> when it exists, or when the proposal that it accepts is no longer
    /// open.
    /// </summary>
    ValueTask<AppendOutcome> Add(
        TenantId tenant, RunbookDocument document, AuditEntry audit, ProposalAcceptance? accepts = null);

    /// <summary>
    /// Adds versions, retires and restores runbooks, with their audit rows: all of it, or nothing. Conflict when another version of one was added.
    /// </summary>
    ValueTask<AppendOutcome> Take(
        TenantId tenant, IReadOnlyList<RunbookDocument> added, ImmutableArray<string> gone, RunbookRetirement retirement,
        ImmutableArray<string> back, IReadOnlyList<AuditEntry> audit);

    /// <summary>Those that were retired, by id.</summary>
    Task<IReadOnlyDictionary<string, RunbookRetirement>> Retired(TenantId tenant);

    /// <summary>Retires a runbook, or restores it when <paramref name="retirement"/> is null. Conflict when there is none.</summary>
    ValueTask<AppendOutcome> Retire(TenantId tenant, string runbookId, RunbookRetirement? retirement, AuditEntry audit);

    /// <summary>Removes a runbook with all its versions. Conflict when it ever ran.</summary>
    ValueTask<AppendOutcome> Remove(TenantId tenant, string runbookId, AuditEntry audit);

    /// <summary>Schedules and hooks that name a runbook.</summary>
    Task<IReadOnlyList<string>> UsedBy(TenantId tenant, string runbookId);
}

/// <summary>Feature flags as rows.</summary>
public interface IFeatureFlagStore
{
    /// <summary>Every setting; a null tenant is the global one.</summary>
    Task<IReadOnlyList<FeatureFlagRow>> All();

    /// <summary>Writes one setting with its audit row.</summary>
    ValueTask<AppendOutcome> Save(FeatureFlagRow row, AuditEntry audit);
}

/// <summary>One setting of a flag.</summary>
public sealed record FeatureFlagRow(string Name, TenantId? Tenant, bool Enabled, string UpdatedBy, DateTimeOffset UpdatedAt);
