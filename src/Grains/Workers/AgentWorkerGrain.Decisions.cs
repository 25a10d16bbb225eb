using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Persistence. Decisions are stored before they are applied; observations are stored afterward. Writes are serialized and fenced by the
/// row version.
/// </summary>
internal sealed partial class AgentWorkerGrain
{
    private readonly SemaphoreSlim _writeLock = new(1, 1);
    private long _version;
    private bool _isUnregistering;
    private bool _isSaveQueued;
    private bool _versionUnknown;

    /// <summary>Whether the in-memory status has observations that are not stored yet.</summary>
    private bool _hasUnsavedChanges;

    /// <summary>The last decision, retained while the outcome of its write is unknown.</summary>
    private (ImmutableArray<WorkerEvent> Events, WorkerRecord Row)? _unconfirmed;

    /// <summary>Decides a command, stores the result and applies it. Returns the refusal, or null on success.</summary>
    private async Task<Refusal?> ExecuteCommandAsync(
        Func<DateTimeOffset, WorkerCommand> createCommand, Actor actor, string action, string? detail = null)
    {
        await _writeLock.WaitAsync();
        try
        {
            await ResolveUnconfirmedWriteAsync();
            var now = AdvanceToCurrentTime();
            var decision = WorkerMachine.HandleCommand(_status, createCommand(now), timing);
            if (!decision.IsAccepted || !decision.Events.Any(e => e.RequiresSaveBeforeApply))
            {
                ApplyEvents(decision.Events);
                return decision.Refusal;
            }

            // Refuse new reservations while the unregistration is being stored.
            _isUnregistering = decision.Events.Any(e => e is WorkerEvent.Unregistered);
            var next = WorkerMachine.ApplyEvents(_status, decision.Events);
            var audit = new AuditEntry(now, actor.Subject, actor.Tenant, action, _id.Value, "ok", actor.Ip, null, detail);
            if (await SaveStatusAsync(next, now, audit) is { } refusal)
            {
                if (_versionUnknown) _unconfirmed = (decision.Events, WorkerProjection.ToRecord(_id, next, _version + 1, now));
                return refusal;
            }

            ApplyEvents(decision.Events);
            return null;
        }
        finally
        {
            _isUnregistering = false;
            _writeLock.Release();
        }
    }

    /// <summary>
    /// Returns the reason to refuse reservations while an unregistration or drain is being stored or is unconfirmed; otherwise null.
    /// </summary>
    private (string Rule, string Reason)? GetPendingUnavailability() =>
        _isUnregistering ? ("offline", "the worker is unregistering") : _unconfirmed?.Row switch
        {
            { Registered: false } => ("offline", "the worker may have unregistered; waiting for the database to confirm its state"),
            { State: WorkerState.Draining } => ("draining", "the worker may be draining; waiting for the database to confirm its state"),
            _ => null,
        };

    /// <summary>Unregisters a worker that asked to leave, once its last session has ended.</summary>
    private async Task CompleteUnregistrationAsync()
    {
        try
        {
            await ExecuteCommandAsync(
                now => new WorkerCommand.Unregister(now), Actor.ForWorker(_id, GetAuditTenant(_status.Registration)), "worker.unregister");
        }
        catch (Exception e)
        {
            LogStateNotSaved(e, _id);
        }
    }

    private async Task SaveObservedStateAsync()
    {
        if (_isSaveQueued) return;
        _isSaveQueued = true;
        await _writeLock.WaitAsync();
        try
        {
            (_isSaveQueued, _hasUnsavedChanges) = (false, true);
            await ResolveUnconfirmedWriteAsync();
            if (_status.Registration is null) return;
            var now = time.GetUtcNow();
            var view = WorkerProjection.ToView(_id, _status, timing)!;
            var state = view.State.ToWireName();
            var tenant = GetAuditTenant(_status.Registration);
            var audit = new AuditEntry(now, Actor.ForSystem(tenant).Subject, tenant, "worker.observe", _id.Value, "ok", null, null, state);
            _hasUnsavedChanges = await SaveStatusAsync(_status, now, audit) is not null;
        }
        catch (Exception e)
        {
            // The write is retried on the next heartbeat.
            LogStateNotSaved(e, _id);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Resolves a write whose outcome is unknown: reads the row and applies the decision if it was stored.</summary>
    private async ValueTask ResolveUnconfirmedWriteAsync()
    {
        if (!_versionUnknown) return;
        var stored = await store.LoadWorkerAsync(_id);
        var written =
            _unconfirmed is { } u
            && stored is { } row
            && row.Version == u.Row.Version
            && row.State == u.Row.State
            && row.Reason == u.Row.Reason
            && row.Registered == u.Row.Registered
                ? u.Events
                : [];
        (_version, _versionUnknown, _unconfirmed) = (stored?.Version ?? 0, false, null);
        ApplyEvents(written);
    }

    /// <summary>Retries a failed write or resolves an unconfirmed one. Runs in the background.</summary>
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
            LogStateNotSaved(e, _id);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    private async ValueTask<Refusal?> SaveStatusAsync(WorkerStatus status, DateTimeOffset now, AuditEntry audit)
    {
        var outcome = await store.SaveWorkerAsync(WorkerProjection.ToRecord(_id, status, _version + 1, now), [audit]);
        if (outcome == AppendOutcome.Committed)
        {
            _version++;
            _hasUnsavedChanges = false;
            return null;
        }

        LogSaveFailed(_id, outcome);

        // On a conflict another activation wrote first, so this one deactivates. Otherwise keep the channel and reservations; only the
        // outcome of the write is unknown.
        _versionUnknown = true;
        if (outcome == AppendOutcome.Conflict) YieldToNextActivation();
        return Refusal.Create(ApiError.Unavailable, "Could not save the worker's state. Try again.");
    }

    /// <summary>
    /// Deactivates this activation. If the worker holds sessions, triggers the next activation immediately and sets a reminder as a
    /// fallback, so that missed heartbeats are still detected.
    /// </summary>
    private void YieldToNextActivation()
    {
        DeactivateOnIdle();
        if (_status.Slots.Count == 0) return;
        UpdateReminderInBackground();
        _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IAgentWorker>(_id.Value).EnsureActivatedAsync());
    }

    private static TenantId GetAuditTenant(AgentRegistration? registration) =>
        registration is { Tenants: [var only] } ? only : new TenantId("system");
}
