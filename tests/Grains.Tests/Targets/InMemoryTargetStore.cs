using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Grains.Targets;

/// <summary>An in-memory store of target locks and actions that behaves like the database tables. Its data outlives the silo.</summary>
internal sealed class InMemoryTargetStore : ITargetStore
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<(TenantId Tenant, string Target), SessionId> _locks = new(
        Comparer<(TenantId Tenant, string Target)>.Create(
            (a, b) => a.Tenant == b.Tenant ? string.CompareOrdinal(a.Target, b.Target) : string.CompareOrdinal(a.Tenant.Value, b.Tenant.Value)
        )
    );

    private readonly List<(TenantId Tenant, TargetAction Action)> _actions = [];

    /// <summary>While true, every store call throws <see cref="StoreUnavailableException"/>.</summary>
    public bool IsDown { get; set; }

    /// <summary>While true, recording an action throws <see cref="StoreUnavailableException"/>.</summary>
    public bool IsRecordingDown { get; set; }

    public IReadOnlyList<TargetAction> Actions
    {
        get
        {
            lock (_lock) return [.. _actions.Select(a => a.Action)];
        }
    }

    public Task<ImmutableArray<TargetLockView>> AcquireLocksAsync(
        TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now) =>
        RunUnderLockAsync(() =>
        {
            var conflicts = targets
                .Where(t => _locks.TryGetValue((tenant, t), out var holder) && holder != session)
                .Select(t => new TargetLockView(t, _locks[(tenant, t)]))
                .ToImmutableArray();
            if (!conflicts.IsEmpty)
                return conflicts;
            foreach (var target in targets)
                _locks[(tenant, target)] = session;
            return [];
        });

    public Task<ImmutableArray<TargetLockView>> GetLockHoldersAsync(TenantId tenant, ImmutableArray<string> targets) => RunUnderLockAsync(() =>
        targets.Where(t => _locks.ContainsKey((tenant, t))).Select(t => new TargetLockView(t, _locks[(tenant, t)])).ToImmutableArray());

    public Task ReleaseLocksAsync(TenantId tenant, SessionId session, long knownSeq, params ImmutableArray<string> retainedTargets) =>
        RunUnderLockAsync(() =>
    {
        foreach (var (key, _) in _locks.Where(l => l.Key.Tenant == tenant && l.Value == session && !retainedTargets.Contains(l.Key.Target)).ToList())
            _locks.Remove(key);
        return true;
    });

    public Task RecordAttemptAsync(
        TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset timestamp) =>
        RunUnderLockAsync(() =>
        {
            if (IsRecordingDown)
                throw new StoreUnavailableException();
            foreach (var target in targets)
                if (
                    !_actions.Any(a =>
                        a.Tenant == tenant
                        && a.Action.Target == target
                        && a.Action.Session == session
                        && a.Action.Step == step
                        && a.Action.Attempt == attempt
                    )
                )
                    _actions.Add((tenant, new(target, session, step, attempt, timestamp)));
            return true;
        });

    public Task<ImmutableArray<TargetAction>> GetActionsSinceAsync(
        TenantId tenant,
        ImmutableArray<string> targets,
        DateTimeOffset since,
        CancellationToken cancellationToken
    ) =>
        RunUnderLockAsync(() =>
            _actions
                .Where(a => a.Tenant == tenant && targets.Contains(a.Action.Target) && a.Action.At > since)
                .Select(a => a.Action)
                .OrderBy(a => a.At)
                .ToImmutableArray()
        );

    private Task<T> RunUnderLockAsync<T>(Func<T> work)
    {
        if (IsDown) throw new StoreUnavailableException();
        lock (_lock) return Task.FromResult(work());
    }
}
