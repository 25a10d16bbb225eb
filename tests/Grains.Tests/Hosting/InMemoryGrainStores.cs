using System.Collections.Concurrent;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>In-memory stores with the same version checks as the real ones. They outlive the silo, so tests can simulate a restart.</summary>
internal sealed class InMemoryGrainStores : IWorkerStore, IApprovalStore, IFeatureFlagStore, IRecoveryReader, IAuditLog, IBreakGlassStore
{
    private readonly Lock _lock = new();
    private readonly Dictionary<WorkerId, WorkerRecord> _workers = [];
    private readonly Dictionary<ApprovalId, Approval> _approvals = [];
    private readonly Dictionary<(string, TenantId?), FeatureFlagRow> _flags = [];

    private readonly Dictionary<string, StoredBreakGlass> _breakGlassItems = [];

    public ConcurrentQueue<AuditEntry> Audit { get; } = new();

    public ConcurrentQueue<OutboxRow> Outbox { get; } = new();

    public List<OpenAssignment> OpenAssignments { get; } = [];

    public SortedSet<long> ActiveSessionIds { get; } = [];

    /// <summary>Outcomes that the next writes return without storing anything.</summary>
    public ConcurrentQueue<AppendOutcome> Faults { get; } = new();

    /// <summary>The number of upcoming writes that commit but report the store as unavailable, as if the response were lost.</summary>
    public int ResponsesToLose { get; set; }

    /// <summary>Runs before a worker's row is saved. The save waits for the returned task.</summary>
    public Func<Task> OnSavingWorker { get; set; } = () => Task.CompletedTask;

    public Task<WorkerRecord?> LoadWorkerAsync(WorkerId id) => Task.FromResult(RunUnderLock(() => _workers.GetValueOrDefault(id)));

    public Task<IReadOnlyList<WorkerRecord>> ListWorkersAsync() =>
        Task.FromResult(RunUnderLock<IReadOnlyList<WorkerRecord>>(() => [.. _workers.Values]));

    public Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id) =>
        Task.FromResult<IReadOnlyList<OpenAssignment>>([.. OpenAssignments]);

    public async ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit)
    {
        await OnSavingWorker();
        return await WriteVersionedRowAsync(_workers, record.WorkerId, record, record.Version, static r => r.Version, audit, []);
    }

    public Task<Approval?> LoadApprovalAsync(ApprovalId id) => Task.FromResult(RunUnderLock(() => _approvals.GetValueOrDefault(id)));

    public ValueTask<AppendOutcome> SaveApprovalAsync(Approval approval, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox) =>
        WriteVersionedRowAsync(_approvals, approval.Request.ApprovalId, approval, approval.Version, static t => t.Version, audit, outbox);

    public Task<IReadOnlyList<StoredBreakGlass>> ListOpenItemsAsync(TenantId tenant) =>
        Task.FromResult(
            RunUnderLock<IReadOnlyList<StoredBreakGlass>>(() => [.. _breakGlassItems.Values.Where(g => g.IsOpen && g.Item.TenantId == tenant)]));

    public Task<StoredBreakGlass?> LoadItemAsync(TenantId tenant, string id) =>
        Task.FromResult(RunUnderLock(() => _breakGlassItems.GetValueOrDefault(id)));

    public ValueTask<AppendOutcome> SaveItemAsync(StoredBreakGlass row, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox) =>
        WriteVersionedRowAsync(_breakGlassItems, row.Item.BreakGlassId, row, row.Version, static r => r.Version, audit, outbox);

    Task<IReadOnlyList<FeatureFlagRow>> IFeatureFlagStore.ListFlagsAsync() =>
        Task.FromResult(RunUnderLock<IReadOnlyList<FeatureFlagRow>>(() => [.. _flags.Values]));

    public ValueTask<AppendOutcome> SaveFlagAsync(FeatureFlagRow row, AuditEntry audit)
    {
        if (Faults.TryDequeue(out var fault)) return new(fault);
        RunUnderLock(() => _flags[(row.Name, row.Tenant)] = row);
        Audit.Enqueue(audit);
        return new(ResponsesToLose-- > 0 ? AppendOutcome.Unavailable : AppendOutcome.Committed);
    }

    public Task<IReadOnlyList<SessionId>> ListActiveSessionsAsync(SessionId after, int limit, DateTimeOffset? dueBefore) =>
        Task.FromResult<IReadOnlyList<SessionId>>([.. ActiveSessionIds.Where(s => s > after.Value).Take(limit).Select(s => new SessionId(s))]);

    // These stores never lose a commit.
    public Task<IReadOnlyList<ApprovalId>> ListAbandonedApprovalsAsync(int limit) => Task.FromResult<IReadOnlyList<ApprovalId>>([]);

    public Task<IReadOnlyList<ApprovalId>> ListOpenApprovalsAsync(ApprovalId? after, int limit) =>
        Task.FromResult(RunUnderLock<IReadOnlyList<ApprovalId>>(() =>
        [.. _approvals.Where(a => ApprovalMachine.IsOpen(a.Value)).Select(a => a.Key)
            .Where(id => string.CompareOrdinal(id.Value, after?.Value) > 0).OrderBy(id => id.Value, StringComparer.Ordinal).Take(limit)]));

    public Task WriteEntryAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        Audit.Enqueue(entry);
        return Task.CompletedTask;
    }

    public Task<Page<AuditEntry>> ListEntriesAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken) =>
        Task.FromResult(new Page<AuditEntry>([.. Audit.Where(a => a.Tenant == tenant)], null));

    private ValueTask<AppendOutcome> WriteVersionedRowAsync<TKey, T>(
        Dictionary<TKey, T> rows,
        TKey key,
        T row,
        long version,
        Func<T, long> getVersion,
        IReadOnlyList<AuditEntry> audit,
        IReadOnlyList<OutboxRow> outbox
    )
        where TKey : notnull
    {
        if (Faults.TryDequeue(out var fault)) return new(fault);
        var written = RunUnderLock(() =>
        {
            if ((rows.TryGetValue(key, out var stored) ? getVersion(stored) : 0) != version - 1) return false;
            rows[key] = row;
            return true;
        });
        if (!written) return new(AppendOutcome.Conflict);
        foreach (var entry in audit) Audit.Enqueue(entry);
        foreach (var entry in outbox) Outbox.Enqueue(entry);
        return new(ResponsesToLose-- > 0 ? AppendOutcome.Unavailable : AppendOutcome.Committed);
    }

    private T RunUnderLock<T>(Func<T> body)
    {
        lock (_lock) return body();
    }
}
