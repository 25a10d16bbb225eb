using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>Remembers the worker that each target's run last moved to. If that worker fails too, the next move corrects the entry.</summary>
internal sealed class TargetRouteCache
{
    private const int MaxTargets = 50_000;

    private readonly Dictionary<string, WorkerId> _workers = new(StringComparer.Ordinal);

    public bool IsEmpty => _workers.Count == 0;

    public void Remember(ImmutableArray<string> targets, WorkerId worker)
    {
        if (_workers.Count + targets.Length > MaxTargets) _workers.Clear();
        foreach (var target in targets) _workers[target] = worker;
    }

    public ImmutableArray<string> SelectTargets(ImmutableArray<string> targets, WorkerId worker) =>
        IsEmpty ? [] : targets.RemoveAll(target => !_workers.TryGetValue(target, out var known) || known != worker);

    /// <summary>Lists the workers that are known for the targets, starting with the one that has the most.</summary>
    public IEnumerable<WorkerId> ListWorkers(ImmutableArray<string> targets) => targets.IsDefault || IsEmpty ? [] : targets
        .Where(_workers.ContainsKey).CountBy(target => _workers[target]).OrderByDescending(entry => entry.Value).Select(entry => entry.Key);
}
