using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Targets;

/// <summary>
/// Manages a tenant's target locks and their wait queue. A lock row records which session acquired a target. When another session wants the
/// target, this grain checks whether the holder still needs it. As a result, a crash never leaves a target locked forever or frees it too
/// early.
/// </summary>
/// <remarks>
/// The grain is reentrant, so that a tenant is not limited to one database commit at a time. <see cref="TargetOperationGate"/> keeps the
/// operations on the same session or target in order.
/// </remarks>
[Reentrant]
[GrainType("targetlocks")]
internal sealed partial class TargetLocksGrain(ITargetStore store, ISessionJournal journal, TimeProvider time, ILogger<TargetLocksGrain> log)
    : Grain, ITargetLocks
{
    /// <summary>The maximum budget window (<c>action_budget.per</c>). Older actions are not counted.</summary>
    private static readonly TimeSpan MaxBudgetWindow = TimeSpan.FromDays(366);

    /// <summary>How often waiting sessions are rechecked, in case a release message was lost or a time limit has passed.</summary>
    private static readonly TimeSpan HousekeepingInterval = TimeSpan.FromSeconds(5);

    /// <summary>How many waiting sessions are notified of a new holder. The others find it when they repeat their request.</summary>
    private const int MaxNotifiedWaiters = 100;

    private readonly TargetLockQueue _queue = new();
    private readonly TargetOperationGate _gate = new();
    private IGrainTimer? _timer;
    private long _releaseCount;
    private bool _isGranting;
    private bool _isGrantDue;
    private bool _hasNewHolder;

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public async Task<TargetReply> AcquireLocksAsync(TargetRequest request)
    {
        ImmutableArray<TargetLockView> blockers = [];
        var releasesBefore = _releaseCount;
        await _gate.RunAsync(request.Session, request.Targets, async () => blockers = await AcquireOrEnqueueAsync(request));
        if (blockers.IsEmpty)
        {
            // A budget counts the actions on a whole cloud, although its step locks only a scope.
            ImmutableArray<string> counted = [.. request.Targets.Union(request.Targets.Select(TargetLockNames.GetOutermostTarget))];
            var actions = await store.GetActionsSinceAsync(Tenant, counted, time.GetUtcNow() - MaxBudgetWindow, CancellationToken.None);
            return new() { Taken = true, Actions = actions };
        }

        // A release that finished in the meantime did not find this request in the queue.
        if (_releaseCount != releasesBefore) _ = GrantQueuedRequestsAsync();
        return new() { Taken = false, Locks = blockers };
    }

    public async Task ReleaseLocksAsync(SessionId session)
    {
        await _gate.RunAsync(session, [], () =>
        {
            _queue.Remove(session);
            return store.ReleaseLocksAsync(Tenant, session, knownSeq: 0);
        });
        _releaseCount++;
        await GrantQueuedRequestsAsync();
    }

    public async Task<ImmutableArray<TargetLockView>> GetBlockingLocksAsync(SessionId session, ImmutableArray<string> targets)
    {
        var held = await store.GetLockHoldersAsync(Tenant, targets);
        return [.. held.Where(h => h.HeldBySession != session)];
    }

    /// <summary>Returns an empty array if the locks were acquired. Otherwise, queues the request and returns what it waits for.</summary>
    private async Task<ImmutableArray<TargetLockView>> AcquireOrEnqueueAsync(TargetRequest request)
    {
        // A session that already holds one of these targets moves to the front of the queue, because the sessions ahead of it cannot
        // continue until it finishes.
        if (_queue.FindEarlierConflict(request) is not null
            && (await store.GetLockHoldersAsync(Tenant, request.Targets)).Any(held => held.HeldBySession == request.Session))
            request = request with { Since = DateTimeOffset.MinValue };

        if (_queue.FindEarlierConflict(request) is { } ahead)
        {
            EnqueueRequest(request);
            var held = await GetBlockingLocksAsync(request.Session, request.Targets);
            return held.IsEmpty ? [new(ahead.Target, ahead.Session)] : held;
        }

        var holders = await AcquireOrGetConflictsAsync(request);
        if (holders.IsEmpty) Dequeue(request.Session);
        else EnqueueRequest(request);
        return holders;
    }

    private void Dequeue(SessionId holder)
    {
        var waiting = _queue.Count;
        _queue.Remove(holder);
        _hasNewHolder |= _queue.Count < waiting && _queue.Count > 0;
    }

    /// <summary>Waiting sessions record the run that they wait for. Notifying them at every handover would take quadratic time.</summary>
    private async Task RecheckQueueAsync()
    {
        await GrantQueuedRequestsAsync();
        if (!_hasNewHolder) return;
        _hasNewHolder = false;
        foreach (var request in _queue.Requests.Take(MaxNotifiedWaiters)) _ = NotifySessionAsync(request.Session);
    }

    private void EnqueueRequest(TargetRequest request)
    {
        _queue.Add(request);
        _timer ??= this.RegisterGrainTimer(
            static (self, _) => self.RecheckQueueAsync(),
            this,
            new GrainTimerCreationOptions(HousekeepingInterval, HousekeepingInterval) { KeepAlive = true }
        );
    }

    /// <summary>
    /// Acquires the locks for each queued session whose targets are all free, and notifies that session. Calls that arrive during a pass
    /// over the queue share one more pass.
    /// </summary>
    private async Task GrantQueuedRequestsAsync()
    {
        _isGrantDue = true;
        if (_isGranting) return;
        _isGranting = true;
        try
        {
            while (_isGrantDue)
            {
                _isGrantDue = false;
                foreach (var request in _queue.Requests)
                    if (IsNextInQueue(request)) await _gate.RunAsync(request.Session, request.Targets, () => GrantIfFreeAsync(request));
            }
        }
        catch (Exception e)
        {
            // The store is unavailable. The timer retries.
            LogQueueCheckFailed(e, Tenant);
        }
        finally
        {
            _isGranting = false;
        }

        if (_queue.Count > 0) return;
        _timer?.Dispose();
        _timer = null;
    }

    private bool IsNextInQueue(TargetRequest request) => _queue.Contains(request) && _queue.FindEarlierConflict(request) is null;

    private async Task GrantIfFreeAsync(TargetRequest request)
    {
        // The queue may have changed while this operation waited at the gate.
        if (!IsNextInQueue(request) || !(await AcquireOrGetConflictsAsync(request)).IsEmpty) return;
        Dequeue(request.Session);
        _ = NotifySessionAsync(request.Session);
    }

    /// <summary>
    /// Tries to lock the targets, first releasing locks that their holders no longer need. Returns the conflicting locks, or an empty array
    /// on success.
    /// </summary>
    private async Task<ImmutableArray<TargetLockView>> AcquireOrGetConflictsAsync(TargetRequest request)
    {
        var holders = await store.AcquireLocksAsync(Tenant, request.Session, request.Targets, time.GetUtcNow());
        if (holders.IsEmpty) return holders;
        var freed = false;
        foreach (var session in holders.Select(h => h.HeldBySession).Distinct())
        {
            // Read first, so that the holder's answer covers at least this event.
            var knownSeq = await journal.GetLastSequenceAsync(session);
            if (await GrainFactory.GetGrain<IExecutionSession>(session.Value).IsUsingTargetsAsync()) continue;
            await store.ReleaseLocksAsync(Tenant, session, knownSeq);
            freed = true;
        }

        return freed ? await store.AcquireLocksAsync(Tenant, request.Session, request.Targets, time.GetUtcNow()) : holders;
    }

    private async Task NotifySessionAsync(SessionId session)
    {
        try
        {
            await GrainFactory.GetGrain<IExecutionSession>(session.Value).RequestReconcileAsync();
        }
        catch (Exception e)
        {
            // The session repeats its request on its own timer.
            LogQueueCheckFailed(e, Tenant);
        }
    }

    [LoggerMessage(2131, LogLevel.Warning, "Tenant {TenantId}: could not check the runs waiting for target locks; will retry")]
    private partial void LogQueueCheckFailed(Exception error, TenantId tenantId);
}
