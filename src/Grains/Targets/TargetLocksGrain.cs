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
[GrainType("targetlocks")]
internal sealed partial class TargetLocksGrain(ITargetStore store, TimeProvider time, ILogger<TargetLocksGrain> log) : Grain, ITargetLocks
{
    /// <summary>The maximum budget window (<c>action_budget.per</c>). Older actions are not counted.</summary>
    private static readonly TimeSpan MaxBudgetWindow = TimeSpan.FromDays(366);

    /// <summary>How often waiting sessions are rechecked, in case a release message was lost or a time limit has passed.</summary>
    private static readonly TimeSpan HousekeepingInterval = TimeSpan.FromSeconds(5);

    private readonly TargetLockQueue _queue = new();
    private IGrainTimer? _timer;

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public async Task<TargetReply> AcquireLocksAsync(TargetRequest request)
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
            return new() { Taken = false, Locks = held.IsEmpty ? [new(ahead.Target, ahead.Session)] : held };
        }

        var holders = await AcquireOrGetConflictsAsync(request);
        if (holders.IsEmpty)
        {
            _queue.Remove(request.Session);
            return new()
            {
                Taken = true,
                Actions = await store.GetActionsSinceAsync(Tenant, request.Targets, time.GetUtcNow() - MaxBudgetWindow, CancellationToken.None),
            };
        }

        EnqueueRequest(request);
        return new() { Taken = false, Locks = holders };
    }

    public async Task ReleaseLocksAsync(SessionId session)
    {
        _queue.Remove(session);
        await store.ReleaseLocksAsync(Tenant, session);
        await GrantQueuedRequestsAsync();
    }

    public async Task<ImmutableArray<TargetLockView>> GetBlockingLocksAsync(SessionId session, ImmutableArray<string> targets)
    {
        var held = await store.GetLockHoldersAsync(Tenant, targets);
        return [.. held.Where(h => h.HeldBySession != session)];
    }

    private void EnqueueRequest(TargetRequest request)
    {
        _queue.Add(request);
        _timer ??= this.RegisterGrainTimer(
            static (self, _) => self.GrantQueuedRequestsAsync(),
            this,
            new GrainTimerCreationOptions(HousekeepingInterval, HousekeepingInterval) { KeepAlive = true }
        );
    }

    /// <summary>Acquires the locks for each queued session whose targets are all free, and notifies that session.</summary>
    private async Task GrantQueuedRequestsAsync()
    {
        foreach (var request in _queue.Requests)
        {
            if (_queue.FindEarlierConflict(request) is not null) continue;
            try
            {
                if (!(await AcquireOrGetConflictsAsync(request)).IsEmpty) continue;
            }
            catch (Exception e)
            {
                // The store is unavailable. The timer retries.
                LogQueueCheckFailed(e, Tenant);
                return;
            }

            _queue.Remove(request.Session);
            _ = NotifySessionAsync(request.Session);
        }

        if (_queue.Count > 0) return;
        _timer?.Dispose();
        _timer = null;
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
            if (await GrainFactory.GetGrain<IExecutionSession>(session.Value).IsUsingTargetsAsync()) continue;
            await store.ReleaseLocksAsync(Tenant, session);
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
