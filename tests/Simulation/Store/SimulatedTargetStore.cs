using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The simulated tables of target locks and counted actions. They survive server restarts and fail like the rest of the store.
/// </summary>
internal sealed class SimulatedTargetStore(StoreFaultInjector storeFaults) : ITargetStore
{
    private readonly SortedDictionary<string, SessionId> _locks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _usedSeqs = [];
    private readonly List<TargetAction> _actions = [];

    /// <summary>The session that holds each locked target.</summary>
    public IReadOnlyDictionary<string, SessionId> Locks => _locks;

    public async Task<ImmutableArray<TargetLockView>> AcquireLocksAsync(
        TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now)
    {
        ImmutableArray<TargetLockView> conflicts = [];
        await WriteOrThrowAsync($"take {string.Join(' ', targets)} for {session}", () =>
        {
            conflicts =
            [
                .. targets.Where(t => _locks.TryGetValue(t, out var holder) && holder != session).Select(t => new TargetLockView(t, _locks[t])),
            ];
            if (!conflicts.IsEmpty)
                return;
            foreach (var target in targets)
                _locks[target] = session;
        });
        return conflicts;
    }

    public Task<ImmutableArray<TargetLockView>> GetLockHoldersAsync(TenantId tenant, ImmutableArray<string> targets) =>
        storeFaults.ExecuteReadAsync<ImmutableArray<TargetLockView>>(
            () => [.. targets.Where(_locks.ContainsKey).Select(t => new TargetLockView(t, _locks[t]))]);

    public Task ReleaseLocksAsync(TenantId tenant, SessionId session, long knownSeq, params ImmutableArray<string> retainedTargets) =>
        WriteOrThrowAsync($"free the targets of {session} at {knownSeq} but [{string.Join(' ', retainedTargets)}]", () =>
        {
            foreach (var target in _locks.Where(l => l.Value == session && !retainedTargets.Contains(l.Key)).Select(l => l.Key).ToList())
            {
                if (_usedSeqs.GetValueOrDefault(target) > knownSeq) continue;
                _locks.Remove(target);
                _usedSeqs.Remove(target);
            }
        });

    /// <summary>Checks and marks the lock rows as part of a commit. Returns false if the session lacks a lock that it relies on.</summary>
    public bool TryApplyCommit(SessionCommit commit)
    {
        var held = _locks.Where(l => l.Value == commit.Session).Select(l => l.Key).ToList();
        if (!commit.RequiredLocks.All(held.Contains)) return false;
        foreach (var target in held)
        {
            if (!commit.Row.IsActive) _usedSeqs.Remove(target);
            else if (!commit.RequiredLocks.IsEmpty) _usedSeqs[target] = commit.Events[^1].EventId;
        }

        return true;
    }

    public Task RecordAttemptAsync(
        TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset timestamp) =>
        WriteOrThrowAsync($"count {session}/{step}/{attempt}", () =>
        {
            foreach (var target in targets)
                if (!_actions.Any(a => a.Target == target && a.Session == session && a.Step == step && a.Attempt == attempt))
                    _actions.Add(new(target, session, step, attempt, timestamp));
        });

    public Task<ImmutableArray<TargetAction>> GetActionsSinceAsync(
        TenantId tenant,
        ImmutableArray<string> targets,
        DateTimeOffset since,
        CancellationToken cancellationToken
    ) => storeFaults.ExecuteReadAsync<ImmutableArray<TargetAction>>(
        () => [.. _actions.Where(a => targets.Contains(a.Target) && a.At > since).OrderBy(a => a.At)]);

    public Action Capture() => SimulatedStandby.Capture(_locks) + SimulatedStandby.Capture(_usedSeqs) + SimulatedStandby.Capture(_actions);

    private async Task WriteOrThrowAsync(string description, Action write)
    {
        var outcome = await storeFaults.ExecuteWriteAsync(description, () =>
        {
            write();
            return AppendOutcome.Committed;
        });
        if (outcome != AppendOutcome.Committed) throw new StoreUnavailableException();
    }
}
