using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Targets;

/// <summary>
/// The shell around the queue. A lock's row says who took a target; whether that session still may act on it, the session itself is asked, and only
/// when somebody else wants it. So a crash at any line leaves nothing locked for ever and nothing free too early.
/// </summary>
[GrainType("targetlocks")]
internal sealed partial class TargetLocksGrain(ITargetStore store, TimeProvider time, ILogger<TargetLocksGrain> log) : Grain, ITargetLocks
{
    /// <summary>The longest window of a budget (<c>action_budget.per</c>), and so how far back actions count.</summary>
    private static readonly TimeSpan LongestWindow = TimeSpan.FromDays(366);

    /// <summary>How often those who wait are looked at without being told to: a release may be lost, a bound may pass.</summary>
    private static readonly TimeSpan Housekeeping = TimeSpan.FromSeconds(5);

    private readonly TargetQueue _queue = new();
    private IGrainTimer? _timer;

    private TenantId Tenant => new(this.GetPrimaryKeyString());

    public async Task<TargetReply> Take(TargetRequest request)
    {
        // Who waits for what this session has can only go on after it.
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

    /// <summary>Tells the sessions in the queue whose targets are all free to lock them now.</summary>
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
                // The store is away; the timer comes again.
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

    /// <summary>Takes the targets; sessions that hold them without need lose them first. Answers who holds them still.</summary>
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
            // It asks again by itself.
            LogNotServed(e, Tenant);
        }
    }

    [LoggerMessage(2131, LogLevel.Warning, "Tenant {TenantId}: could not check the runs waiting for target locks; will retry")]
    private partial void LogNotServed(Exception error, TenantId tenantId);
}
