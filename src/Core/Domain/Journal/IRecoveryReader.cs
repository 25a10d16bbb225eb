using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Journal;

/// <summary>
/// Finds the sessions and approvals to reactivate after startup. Queries span all tenants, so only grains may use this interface.
/// </summary>
public interface IRecoveryReader
{
    /// <summary>Returns active sessions with IDs greater than <paramref name="after"/>, ordered by ID.</summary>
    /// <param name="dueBefore">If set, returns only sessions with a deadline before this time.</param>
    Task<IReadOnlyList<SessionId>> ListActiveSessionsAsync(SessionId after, int limit, DateTimeOffset? dueBefore);

    /// <summary>Returns open approvals with IDs greater than <paramref name="after"/>, ordered by ID.</summary>
    Task<IReadOnlyList<ApprovalId>> ListOpenApprovalsAsync(ApprovalId? after, int limit);

    /// <summary>Returns open approvals whose session is missing, or is not waiting for approval.</summary>
    Task<IReadOnlyList<ApprovalId>> ListAbandonedApprovalsAsync(int limit);
}

/// <summary>Stores approvals. A row version fences out stale writers.</summary>
public interface IApprovalStore
{
    /// <summary>Returns the approval, or null if it does not exist.</summary>
    Task<Approval?> LoadApprovalAsync(ApprovalId id);

    /// <summary>
    /// Saves the approval if the stored version is one less than its version (0 means no stored row). Writes the audit and outbox rows in
    /// the same transaction.
    /// </summary>
    ValueTask<AppendOutcome> SaveApprovalAsync(Approval approval, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);
}

/// <summary>Stores registered workers as versioned rows.</summary>
public interface IWorkerStore
{
    /// <summary>Returns the worker, or null if it never registered.</summary>
    Task<WorkerRecord?> LoadWorkerAsync(WorkerId id);

    Task<IReadOnlyList<WorkerRecord>> ListWorkersAsync();

    /// <summary>Returns the worker's rows in <c>agent_worker_assignments</c> that are neither released nor failed.</summary>
    Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id);

    /// <summary>
    /// Saves the worker and the audit rows if the stored version is one less than the record's version (0 means no stored row).
    /// </summary>
    ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit);
}

/// <summary>The persistent part of a worker: its registration and administrative state. Heartbeats are not stored.</summary>
public sealed record WorkerRecord
{
    public required WorkerId WorkerId { get; init; }

    /// <summary>The row version, incremented on every change.</summary>
    public required long Version { get; init; }

    public required AgentRegistration Registration { get; init; }

    /// <summary>Idle, errored, offline or draining. The assigned and executing states are derived and not stored.</summary>
    public required WorkerState State { get; init; }

    /// <summary>The reason for the state, such as the reason given for a drain.</summary>
    public string? Reason { get; init; }

    public required DateTimeOffset RegisteredAt { get; init; }

    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>When the worker last became errored or offline.</summary>
    public DateTimeOffset? LastUnhealthyAt { get; init; }

    /// <summary>False after the worker has unregistered.</summary>
    public bool Registered { get; init; } = true;

    /// <summary>Whether the drain continues after the worker has unregistered and returned.</summary>
    public bool IsDrainKept { get; init; }
}

/// <summary>An assignment that still occupies a worker slot.</summary>
public sealed record OpenAssignment(AssignmentId AssignmentId, SessionId SessionId, TenantId Tenant);

public interface IRunbookStore
{
    /// <summary>Returns the latest version of each of the tenant's runbooks.</summary>
    Task<IReadOnlyList<RunbookDocument>> ListLatestVersionsAsync(TenantId tenant);

    /// <summary>Returns the given version of a runbook, or the latest if <paramref name="version"/> is null.</summary>
    Task<RunbookDocument?> LoadVersionAsync(TenantId tenant, string runbookId, int? version);

    /// <summary>
    /// Adds a runbook version and its audit row. Returns <see cref="AppendOutcome.Conflict"/> if the version exists or the accepted
    /// proposal is no longer open.
    /// </summary>
    ValueTask<AppendOutcome> AddVersionAsync(
        TenantId tenant, RunbookDocument document, AuditEntry audit, ProposalAcceptance? acceptance = null);

    /// <summary>
    /// Adds versions, retires and restores runbooks, and writes the audit rows in one transaction. Returns a conflict if another version of
    /// one of the runbooks was added concurrently.
    /// </summary>
    ValueTask<AppendOutcome> ApplyChangesAsync(
        TenantId tenant, IReadOnlyList<RunbookDocument> added, ImmutableArray<string> retiredIds, RunbookRetirement retirement,
        ImmutableArray<string> restoredIds, IReadOnlyList<AuditEntry> audit);

    /// <summary>Returns the retired runbooks by ID.</summary>
    Task<IReadOnlyDictionary<string, RunbookRetirement>> ListRetirementsAsync(TenantId tenant);

    /// <summary>
    /// Retires a runbook, or restores it if <paramref name="retirement"/> is null. Returns a conflict if the runbook does not exist.
    /// </summary>
    ValueTask<AppendOutcome> SetRetirementAsync(TenantId tenant, string runbookId, RunbookRetirement? retirement, AuditEntry audit);

    /// <summary>Deletes a runbook and all of its versions. Returns a conflict if the runbook has ever run.</summary>
    ValueTask<AppendOutcome> DeleteRunbookAsync(TenantId tenant, string runbookId, AuditEntry audit);

    /// <summary>Returns the schedules and hooks that reference the runbook.</summary>
    Task<IReadOnlyList<string>> ListDependentsAsync(TenantId tenant, string runbookId);
}

public interface IFeatureFlagStore
{
    /// <summary>Returns all flag settings. A row with a null tenant is the global setting.</summary>
    Task<IReadOnlyList<FeatureFlagRow>> ListFlagsAsync();

    /// <summary>Saves a flag setting and its audit row.</summary>
    ValueTask<AppendOutcome> SaveFlagAsync(FeatureFlagRow row, AuditEntry audit);
}

/// <summary>The value of a feature flag for one tenant, or the global value if the tenant is null.</summary>
public sealed record FeatureFlagRow(string Name, TenantId? Tenant, bool Enabled, string UpdatedBy, DateTimeOffset UpdatedAt);
