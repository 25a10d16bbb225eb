using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Stores the worker's state. Decisions are stored before they are applied; observations are stored afterward. Writes are serialized and
/// fenced by the row version, and <c>onConflict</c> is called if another activation wrote first.
/// </summary>
internal sealed class WorkerStateWriter(WorkerGrainServices services, IWorkerStore store, WorkerStatusTracker tracker, Action onConflict)
    : IDisposable
{
    private readonly SemaphoreSlim _writeLock = new(1, 1);
    private long _version;
    private bool _isSaveQueued;
    private bool _versionUnknown;

    /// <summary>Whether the in-memory status has observations that are not stored yet.</summary>
    private bool _hasUnsavedChanges;

    /// <summary>The last decision, retained while the outcome of its write is unknown.</summary>
    private (ImmutableArray<WorkerEvent> Events, WorkerRecord Row)? _unconfirmed;

    /// <summary>Whether an unregistration is being stored.</summary>
    public bool IsUnregistering { get; private set; }

    /// <summary>Returns the stored status, or null if the worker has never registered.</summary>
    public async Task<WorkerStatus?> LoadStatusAsync()
    {
        if (await store.LoadWorkerAsync(services.Id) is not { } record) return null;
        var openAssignments = await store.ListOpenAssignmentsAsync(services.Id);
        _version = record.Version;
        return WorkerProjection.RestoreStatus(record, openAssignments, services.Timing, services.Now);
    }

    /// <summary>Decides a command, stores the result and applies it. Returns the refusal, or null on success.</summary>
    public async Task<Refusal?> ExecuteCommandAsync(
        Func<DateTimeOffset, WorkerCommand> createCommand, Actor actor, string action, string? detail = null)
    {
        await _writeLock.WaitAsync();
        try
        {
            await ResolveUnconfirmedWriteAsync();
            var now = tracker.AdvanceToCurrentTime();
            var decision = WorkerMachine.HandleCommand(tracker.Status, createCommand(now), services.Timing);
            if (!decision.IsAccepted || !decision.Events.Any(e => e.RequiresSaveBeforeApply))
            {
                tracker.ApplyEvents(decision.Events);
                return decision.Refusal;
            }

            // Refuse new reservations while the unregistration is being stored.
            IsUnregistering = decision.Events.Any(e => e is WorkerEvent.Unregistered);
            var next = WorkerMachine.ApplyEvents(tracker.Status, decision.Events);
            var audit = new AuditEntry(now, actor.Subject, actor.Tenant, action, services.Id.Value, "ok", actor.Ip, null, detail);
            if (await SaveStatusAsync(next, now, audit) is { } refusal)
            {
                if (_versionUnknown) _unconfirmed = (decision.Events, WorkerProjection.ToRecord(services.Id, next, _version + 1, now));
                return refusal;
            }

            tracker.ApplyEvents(decision.Events);
            return null;
        }
        finally
        {
            IsUnregistering = false;
            _writeLock.Release();
        }
    }

    /// <summary>
    /// Returns the reason to refuse reservations while an unregistration or drain is being stored or is unconfirmed; otherwise null.
    /// </summary>
    public (string Rule, string Reason)? GetPendingUnavailability() =>
        IsUnregistering ? ("offline", "the worker is unregistering") : _unconfirmed?.Row switch
        {
            { Registered: false } => ("offline", "the worker may have unregistered; waiting for the database to confirm its state"),
            { State: WorkerState.Draining } => ("draining", "the worker may be draining; waiting for the database to confirm its state"),
            _ => null,
        };

    /// <summary>Unregisters a worker that asked to leave, once its last session has ended.</summary>
    public async Task CompleteUnregistrationAsync()
    {
        try
        {
            var actor = CreateWorkerActor(tracker.Status.Registration);
            await ExecuteCommandAsync(now => new WorkerCommand.Unregister(now), actor, "worker.unregister");
        }
        catch (Exception e)
        {
            services.Logger.LogStateNotSaved(e, services.Id);
        }
    }

    public async Task SaveObservedStateAsync()
    {
        if (_isSaveQueued) return;
        _isSaveQueued = true;
        await _writeLock.WaitAsync();
        try
        {
            _isSaveQueued = false;
            _hasUnsavedChanges = true;
            await ResolveUnconfirmedWriteAsync();
            if (tracker.Status.Registration is null) return;
            var now = services.Now;
            var view = WorkerProjection.ToView(services.Id, tracker.Status, services.Timing)!;
            var state = view.State.ToWireName();
            var tenant = GetAuditTenant(tracker.Status.Registration);
            var audit = new AuditEntry(now, Actor.ForSystem(tenant).Subject, tenant, "worker.observe", services.Id.Value, "ok", null, null, state);
            _hasUnsavedChanges = await SaveStatusAsync(tracker.Status, now, audit) is not null;
        }
        catch (Exception e)
        {
            // The write is retried on the next heartbeat.
            services.Logger.LogStateNotSaved(e, services.Id);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Retries a failed write or resolves an unconfirmed one, if there is any.</summary>
    public void ReconcileInBackground()
    {
        if (_versionUnknown || _hasUnsavedChanges) _ = ReconcileWithStoreAsync();
    }

    /// <summary>Returns the actor that the audit log shows for the worker's own requests.</summary>
    public Actor CreateWorkerActor(AgentRegistration? registration) => Actor.ForWorker(services.Id, GetAuditTenant(registration));

    public void Dispose() => _writeLock.Dispose();

    /// <summary>Resolves a write whose outcome is unknown: reads the row and applies the decision if it was stored.</summary>
    private async ValueTask ResolveUnconfirmedWriteAsync()
    {
        if (!_versionUnknown) return;
        var stored = await store.LoadWorkerAsync(services.Id);
        var written =
            _unconfirmed is { } u
            && stored is { } row
            && row.Version == u.Row.Version
            && row.State == u.Row.State
            && row.Reason == u.Row.Reason
            && row.IsDrainKept == u.Row.IsDrainKept
            && row.Registered == u.Row.Registered
                ? u.Events
                : [];
        _version = stored?.Version ?? 0;
        _versionUnknown = false;
        _unconfirmed = null;
        tracker.ApplyEvents(written);
    }

    private async Task ReconcileWithStoreAsync()
    {
        if (_hasUnsavedChanges)
        {
            await SaveObservedStateAsync();
            return;
        }

        await _writeLock.WaitAsync();
        try
        {
            await ResolveUnconfirmedWriteAsync();
        }
        catch (Exception e)
        {
            services.Logger.LogStateNotSaved(e, services.Id);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private async ValueTask<Refusal?> SaveStatusAsync(WorkerStatus status, DateTimeOffset now, AuditEntry audit)
    {
        var outcome = await store.SaveWorkerAsync(WorkerProjection.ToRecord(services.Id, status, _version + 1, now), [audit]);
        if (outcome == AppendOutcome.Committed)
        {
            _version++;
            _hasUnsavedChanges = false;
            return null;
        }

        services.Logger.LogSaveFailed(services.Id, outcome);

        // On a conflict another activation wrote first, so this one deactivates. Otherwise keep the channel and reservations; only the
        // outcome of the write is unknown.
        _versionUnknown = true;
        if (outcome == AppendOutcome.Conflict) onConflict();
        return Refusal.Create(ApiError.Unavailable, "Could not save the worker's state. Try again.");
    }

    private static TenantId GetAuditTenant(AgentRegistration? registration) =>
        registration is { Tenants: [var only] } ? only : new TenantId("system");
}
