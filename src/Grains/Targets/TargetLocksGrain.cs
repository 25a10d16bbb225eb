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
    private static readonly TimeSpan LongestWindow = TimeSpan.FromDays(366);

    /// <summary>How often waiting sessions are rechecked, in case a release message was lost or a time limit has passed.</summary>
    private static readonly TimeSpan Housekeeping = TimeSpan.FromSeconds(5);

    private readonly TargetQueue _queue = new();
    private IGrainTimer? _timer;

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public async Task<TargetReply> Take(TargetRequest request)
    {
        // A session that already holds one of these targets moves to the front of the queue, because the sessions ahead of it cannot
        // continue until it finishes.
        if (_queue.Before(request) is not null && (await store.Holders(Tenant, request.Targets)).Any(held => held.HeldBySession == request.Session))
            request = request with { Since = DateTimeOffset.MinValue };

        if (_queue.Before(request) is { } before)
        {
            Wait(request);
            var held = await Explain(request.Session, request.Targets);
            return new() { Taken = false, Locks = held.IsEmpty ? [new(before.Target, before.Session)] : held };
        }

        var holders = await TryTake(request);
        if (holders.IsEmpty)
        {
            _queue.Remove(request.Session);
            return new()
            {
                Taken = true,
                Actions = await store.Since(Tenant, request.Targets, time.GetUtcNow() - LongestWindow, CancellationToken.None),
            };
        }

        Wait(request);
        return new() { Taken = false, Locks = holders };
    }

    public async Task Release(SessionId session)
    {
        _queue.Remove(session);
        await store.Free(Tenant, session);
        await Serve();
    }

    public async Task<ImmutableArray<TargetLockView>> Explain(SessionId session, ImmutableArray<string> targets)
    {
        var held = await store.Holders(Tenant, targets);
        return [.. held.Where(h => h.HeldBySession != session)];
    }

    private void Wait(TargetRequest request)
    {
        _queue.Add(request);
        _timer ??= this.RegisterGrainTimer(
            static (self, _) => self.Serve(),
            this,
            new GrainTimerCreationOptions(Housekeeping, Housekeeping) { KeepAlive = true }
        );
    }

    /// <summary>Acquires the locks for each queued session whose targets are all free, and notifies that session.</summary>
    private async Task Serve()
    {
        foreach (var request in _queue.All)
        {
            if (_queue.Before(request) is not null) continue;
            try
            {
                if (!(await TryTake(request)).IsEmpty) continue;
            }
            catch (Exception e)
            {
                // The store is unavailable. The timer retries.
                LogNotServed(e, Tenant);
                return;
            }

            _queue.Remove(request.Session);
            _ = Nudge(request.Session);
        }

        if (_queue.Count > 0) return;
        _timer?.Dispose();
        _timer = null;
    }

    /// <summary>
    /// Tries to lock the targets, first releasing locks that their holders no longer need. Returns the conflicting locks, or an empty array
    /// on success.
    /// </summary>
    private async Task<ImmutableArray<TargetLockView>> TryTake(TargetRequest request)
    {
        var holders = await store.Take(Tenant, request.Session, request.Targets, time.GetUtcNow());
        if (holders.IsEmpty) return holders;
        var freed = false;
        foreach (var session in holders.Select(h => h.HeldBySession).Distinct())
        {
            if (await GrainFactory.GetGrain<IExecutionSession>(session.Value).HoldsTargets()) continue;
            await store.Free(Tenant, session);
            freed = true;
        }

        return freed ? await store.Take(Tenant, request.Session, request.Targets, time.GetUtcNow()) : holders;
    }

    private async Task Nudge(SessionId session)
    {
        try
        {
            await GrainFactory.GetGrain<IExecutionSession>(session.Value).Nudge();
        }
        catch (Exception e)
        {
            // The session repeats its request on its own timer.
            LogNotServed(e, Tenant);
        }
    }

    [LoggerMessage(2131, LogLevel.Warning, "Tenant {TenantId}: could not check the runs waiting for target locks; will retry")]
    private partial void LogNotServed(Exception error, TenantId tenantId);
}
