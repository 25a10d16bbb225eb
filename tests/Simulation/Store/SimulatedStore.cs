using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The simulated database. Its data survives server restarts, and it enforces the real store's constraints: versions, one active session
/// per ticket, and idempotency keys. <see cref="StoreFaultInjector"/> injects its failures.
/// </summary>
internal sealed class SimulatedStore(StoreFaultInjector storeFaults, CommitInvariantChecker checker, SimulatedTargetStore targets)
    : ISessionJournal, IApprovalStore, IWorkerStore, IFeatureFlagStore, IRecoveryReader, IAuditLog
{
    private readonly SortedDictionary<long, SimulatedSessionRecord> _sessions = [];
    private readonly Dictionary<string, IdempotencyRecord> _keys = [];
    private readonly SortedDictionary<string, FeatureFlagRow> _flags = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, WorkerRecord> _workers = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Approval> _approvals = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (AssignmentRow Row, SessionId Session, TenantId Tenant)> _assignments = new(StringComparer.Ordinal);
    private readonly Dictionary<WorkerId, DateTimeOffset> _workerConflicts = [];
    private bool _hasLostCommits;

    public FeatureFlagRow? FindFlag(string name) => _flags.GetValueOrDefault(name);

    public IEnumerable<SimulatedSessionRecord> Sessions => _sessions.Values;

    public IEnumerable<Approval> Approvals => _approvals.Values;

    public IEnumerable<WorkerRecord> Workers => _workers.Values;

    public WorkerRecord? FindWorker(WorkerId id) => _workers.GetValueOrDefault(id.Value);

    /// <summary>Returns when a conflict last ended an activation of the worker's grain.</summary>
    public DateTimeOffset GetLastConflictTime(WorkerId id) => _workerConflicts.GetValueOrDefault(id);

    /// <summary>The checker that runs after each append with access to the whole store. Set by the cluster.</summary>
    public EventConsistencyChecker? EventChecker { get; set; }

    public SimulatedSessionRecord? FindSession(SessionId session) => _sessions.GetValueOrDefault(session.Value);

    /// <summary>Returns an action that takes the database back to its current state.</summary>
    public Action Capture()
    {
        var rewind = SimulatedStandby.Capture(_sessions) + SimulatedStandby.Capture(_keys) + SimulatedStandby.Capture(_workers)
            + SimulatedStandby.Capture(_approvals) + SimulatedStandby.Capture(_assignments) + targets.Capture() + checker.Capture();
        rewind += () => _hasLostCommits = true;
        return Sessions.Aggregate(rewind, (others, session) => others + session.Capture());
    }

    public async ValueTask<AppendResult> AppendCommitAsync(SessionCommit commit)
    {
        var result = default(AppendResult);
        var outcome = await storeFaults.ExecuteWriteAsync($"append {commit.Session}", () => (result = ApplyCommit(commit)).Outcome);
        if (outcome is AppendOutcome.Conflict or AppendOutcome.Unavailable && FindSession(commit.Session) is { } session)
            session.LastForcedReloadAt = storeFaults.Now;
        return outcome == result.Outcome ? result : new(outcome);
    }

    public Task<SessionHistory?> LoadHistoryAsync(SessionId session) =>
        storeFaults.ExecuteReadAsync(() => _sessions.GetValueOrDefault(session.Value)?.ToHistory());

    public Task<long> GetLastSequenceAsync(SessionId session) => storeFaults.ExecuteReadAsync(() => FindSession(session)?.LastSeq ?? 0);

    public Task<Approval?> LoadApprovalAsync(ApprovalId id) => storeFaults.ExecuteReadAsync(() => _approvals.GetValueOrDefault(id.Value));

    public ValueTask<AppendOutcome> SaveApprovalAsync(Approval approval, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox) =>
        storeFaults.ExecuteWriteAsync($"task {approval.Request.ApprovalId} v{approval.Version} {approval.State}", () =>
        {
            var existing = _approvals.GetValueOrDefault(approval.Request.ApprovalId.Value);
            if ((existing?.Version ?? 0) != approval.Version - 1) return AppendOutcome.Conflict;
            checker.CheckApprovalChange(existing, approval, audit);
            _approvals[approval.Request.ApprovalId.Value] = approval;
            return AppendOutcome.Committed;
        });

    public Task<WorkerRecord?> LoadWorkerAsync(WorkerId id) => storeFaults.ExecuteReadAsync(() => _workers.GetValueOrDefault(id.Value));

    Task<IReadOnlyList<WorkerRecord>> IWorkerStore.ListWorkersAsync() =>
        storeFaults.ExecuteReadAsync<IReadOnlyList<WorkerRecord>>(() => [.. _workers.Values]);

    public Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id) =>
        storeFaults.ExecuteReadAsync<IReadOnlyList<OpenAssignment>>(() =>
        [.. _assignments.Values.Where(a => a.Row.WorkerId == id && a.Row.Status is not ("released" or "failed"))
            .Select(a => new OpenAssignment(a.Row.AssignmentId, a.Session, a.Tenant))]);

    public async ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit)
    {
        var outcome = await storeFaults.ExecuteWriteAsync($"worker {record.WorkerId} v{record.Version} {record.State}", () =>
        {
            if ((_workers.GetValueOrDefault(record.WorkerId.Value)?.Version ?? 0) != record.Version - 1) return AppendOutcome.Conflict;
            checker.CheckWorkerChange(record, audit);
            _workers[record.WorkerId.Value] = record;
            return AppendOutcome.Committed;
        });
        if (outcome == AppendOutcome.Conflict) _workerConflicts[record.WorkerId] = storeFaults.Now;
        return outcome;
    }

    Task<IReadOnlyList<FeatureFlagRow>> IFeatureFlagStore.ListFlagsAsync() =>
        storeFaults.ExecuteReadAsync<IReadOnlyList<FeatureFlagRow>>(() => [.. _flags.Values]);

    public ValueTask<AppendOutcome> SaveFlagAsync(FeatureFlagRow row, AuditEntry audit) => storeFaults.ExecuteWriteAsync($"flag {row.Name} {row.Enabled}", () =>
    {
        _flags[row.Name] = row;
        return AppendOutcome.Committed;
    });

    public Task<IReadOnlyList<SessionId>> ListActiveSessionsAsync(SessionId after, int limit, DateTimeOffset? dueBefore) =>
        storeFaults.ExecuteReadAsync<IReadOnlyList<SessionId>>(() =>
            [
                .. _sessions
                    .Values.Where(s => s.Row.IsActive && s.Id.Value > after.Value && (dueBefore is null || s.Row.DeadlineAt < dueBefore))
                    .Take(limit)
                    .Select(s => s.Id),
            ]
        );

    public Task<IReadOnlyList<ApprovalId>> ListOpenApprovalsAsync(ApprovalId? after, int limit) =>
        storeFaults.ExecuteReadAsync<IReadOnlyList<ApprovalId>>(() =>
        [.. _approvals.Where(a => a.Value.State is ApprovalState.Pending or ApprovalState.Notified && string.CompareOrdinal(a.Key, after?.Value) > 0)
            .Take(limit).Select(a => new ApprovalId(a.Key))]);

    public async Task<IReadOnlyList<ApprovalId>> ListAbandonedApprovalsAsync(int limit)
    {
        // Without a loss, sessions must void their own tasks, and recovery would hide a failure to do so.
        if (!_hasLostCommits) return [];
        var abandoned = Approvals.Where(a => a.State.IsOpen() && FindSession(a.Request.Session)?.Row.State != SessionState.WaitingForApproval);
        return await storeFaults.ExecuteReadAsync(() => abandoned.Take(limit).Select(a => a.Id).ToList());
    }

    public async Task WriteEntryAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        if (await storeFaults.ExecuteWriteAsync($"audit {entry.Action} {entry.Outcome}", () => AppendOutcome.Committed) != AppendOutcome.Committed)
            throw new StoreUnavailableException();
    }

    public Task<Page<AuditEntry>> ListEntriesAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private AppendResult ApplyCommit(SessionCommit commit)
    {
        var stored = _sessions.GetValueOrDefault(commit.Session.Value);
        if ((stored?.LastSeq ?? 0) != commit.ExpectedSeq)
        {
            checker.RecordDoubleActivation();
            return new(AppendOutcome.Conflict);
        }

        if (commit.Idempotency is { } mark && _keys.TryGetValue(mark.Key, out var earlier))
            return new(AppendOutcome.KeyUsed, EarlierRequest: earlier);
        if (!targets.TryApplyCommit(commit)) return new(AppendOutcome.Conflict);
        if (stored is null)
        {
            var ticket = commit.Row.Static!.TicketId;
            if (_sessions.Values.FirstOrDefault(s => s.Row.IsActive && s.Static.TicketId == ticket) is { } other)
                return new(AppendOutcome.TicketBusy, other.Id);
            _sessions[commit.Session.Value] = stored = new(commit);
        }

        checker.CheckBeforeAppend(stored, commit);
        stored.ApplyCommit(commit);
        foreach (var row in commit.Assignments) _assignments[row.AssignmentId.Value] = (row, commit.Session, commit.Tenant);
        if (commit.Idempotency is { } used)
            _keys[used.Key] = new(used.Key, used.Route, used.BodyDigest, commit.IdempotentStatus, commit.Session, stored.LastSeq, null, null);
        checker.CheckAfterAppend(stored, commit);
        EventChecker?.CheckNewEvents(stored, (int)commit.ExpectedSeq);
        return new(AppendOutcome.Committed);
    }
}
