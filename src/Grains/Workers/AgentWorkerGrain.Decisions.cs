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
    private readonly SemaphoreSlim _writing = new(1, 1);
    private long _version;
    private bool _leaving;
    private bool _unsaved;
    private bool _versionUnknown;

    /// <summary>Whether the in-memory status has observations that are not stored yet.</summary>
    private bool _rowBehind;

    /// <summary>The last decision, retained while the outcome of its write is unknown.</summary>
    private (ImmutableArray<WorkerEvent> Events, WorkerRecord Row)? _undecided;

    /// <summary>Decides a command, stores the result and applies it. Returns the refusal, or null on success.</summary>
    private async Task<Refusal?> Execute(Func<DateTimeOffset, WorkerCommand> command, Actor actor, string action, string? detail = null)
    {
        await _writing.WaitAsync();
        try
        {
            await Settle();
            var now = Now();
            var decision = WorkerMachine.Decide(_status, command(now), timing);
            if (!decision.Accepted || !decision.Events.Any(e => e.IsDecision))
            {
                Take(decision.Events);
                return decision.Refusal;
            }

            // Refuse new reservations while the unregistration is being stored.
            _leaving = decision.Events.Any(e => e is WorkerEvent.Unregistered);
            var next = WorkerMachine.Apply(_status, decision.Events);
            var audit = new AuditEntry(now, actor.Subject, actor.Tenant, action, _id.Value, "ok", actor.Ip, null, detail);
            if (await Save(next, now, audit) is { } failed)
            {
                if (_versionUnknown) _undecided = (decision.Events, WorkerProjection.Record(_id, next, _version + 1, now));
                return failed;
            }

            Take(decision.Events);
            return null;
        }
        finally
        {
            _leaving = false;
            _writing.Release();
        }
    }

    /// <summary>
    /// Returns the reason to refuse reservations while an unregistration or drain is being stored or is unconfirmed; otherwise null.
    /// </summary>
    private (string Rule, string Reason)? PendingLeave() => _leaving ? ("offline", "the worker is unregistering") : _undecided?.Row switch
    {
        { Registered: false } => ("offline", "the worker may have unregistered"),
        { State: WorkerState.Draining } => ("draining", "the worker may be draining; waiting for the database to confirm"),
        _ => null,
    };

    /// <summary>Unregisters a worker that asked to leave, once its last session has ended.</summary>
    private async Task Leave()
    {
        try
        {
            await Execute(now => new WorkerCommand.Unregister(now), Actor.Worker(_id, AuditTenant(_status.Registration)), "worker.unregister");
        }
        catch (Exception e)
        {
            LogNotStored(e, _id);
        }
    }

    private async Task SaveObserved()
    {
        if (_unsaved) return;
        _unsaved = true;
        await _writing.WaitAsync();
        try
        {
            (_unsaved, _rowBehind) = (false, true);
            await Settle();
            if (_status.Registration is null) return;
            var now = time.GetUtcNow();
            var view = WorkerProjection.View(_id, _status, timing)!;
            var state = view.State.WireName();
            var tenant = AuditTenant(_status.Registration);
            var audit = new AuditEntry(now, Actor.System(tenant).Subject, tenant, "worker.observe", _id.Value, "ok", null, null, state);
            _rowBehind = await Save(_status, now, audit) is not null;
        }
        catch (Exception e)
        {
            // The write is retried on the next heartbeat.
            LogNotStored(e, _id);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Resolves a write whose outcome is unknown: reads the row and applies the decision if it was stored.</summary>
    private async ValueTask Settle()
    {
        if (!_versionUnknown) return;
        var stored = await store.Load(_id);
        var written =
            _undecided is { } u
            && stored is { } row
            && row.Version == u.Row.Version
            && row.State == u.Row.State
            && row.Reason == u.Row.Reason
            && row.Registered == u.Row.Registered
                ? u.Events
                : [];
        (_version, _versionUnknown, _undecided) = (stored?.Version ?? 0, false, null);
        Take(written);
    }

    /// <summary>Retries a failed write or resolves an unconfirmed one. Runs in the background.</summary>
    private async Task SettleSoon()
    {
        if (_rowBehind)
        {
            await SaveObserved();
            return;
        }

        await _writing.WaitAsync();
        try
        {
            await Settle();
        }
        catch (Exception e)
        {
            LogNotStored(e, _id);
        }
        finally
        {
            _writing.Release();
        }
    }

    private async ValueTask<Refusal?> Save(WorkerStatus status, DateTimeOffset now, AuditEntry audit)
    {
        var outcome = await store.Save(WorkerProjection.Record(_id, status, _version + 1, now), [audit]);
        if (outcome == AppendOutcome.Committed)
        {
            _version++;
            _rowBehind = false;
            return null;
        }

        LogSaveFailed(_id, outcome);

        // On a conflict another activation wrote first, so this one deactivates. Otherwise keep the channel and reservations; only the
        // outcome of the write is unknown.
        _versionUnknown = true;
        if (outcome == AppendOutcome.Conflict) GiveWay();
        return Refusal.Of(ApiError.Unavailable, "Could not save the worker's state. Try again.");
    }

    /// <summary>
    /// Deactivates this activation. If the worker holds sessions, triggers the next activation immediately and sets a reminder as a
    /// fallback, so that missed heartbeats are still detected.
    /// </summary>
    private void GiveWay()
    {
        DeactivateOnIdle();
        if (_status.Held.Count == 0) return;
        KeepReminder();
        _ = Quietly(GrainFactory.GetGrain<IAgentWorker>(_id.Value).Wake());
    }

    private static TenantId AuditTenant(AgentRegistration? registration) =>
        registration is { Tenants: [var only] } ? only : new TenantId("system");
}
