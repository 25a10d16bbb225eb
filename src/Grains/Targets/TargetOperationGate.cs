using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Grains.Targets;

/// <summary>
/// Orders the operations of the lock grain. Operations that share a session or a target run one at a time, in the order of their arrival.
/// All others run concurrently. An operation waits only for earlier ones, so the gate cannot deadlock. Use it only on the grain's scheduler.
/// </summary>
internal sealed class TargetOperationGate
{
    private readonly Dictionary<SessionId, Task> _lastBySession = [];
    private readonly Dictionary<string, Task> _lastByTarget = new(StringComparer.Ordinal);

    public async Task RunAsync(SessionId session, ImmutableArray<string> targets, Func<Task> operation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var scopes = targets.Select(TargetLockNames.GetOutermostTarget).Distinct(StringComparer.Ordinal).ToList();
        List<Task> earlier = [];
        Enter(_lastBySession, session, done.Task, earlier);
        foreach (var scope in scopes) Enter(_lastByTarget, scope, done.Task, earlier);
        try
        {
            foreach (var other in earlier) await other;
            await operation();
        }
        finally
        {
            Leave(_lastBySession, session, done.Task);
            foreach (var scope in scopes) Leave(_lastByTarget, scope, done.Task);
            done.SetResult();
        }
    }

    private static void Enter<TKey>(Dictionary<TKey, Task> last, TKey key, Task operation, List<Task> earlier)
        where TKey : notnull
    {
        if (last.TryGetValue(key, out var previous)) earlier.Add(previous);
        last[key] = operation;
    }

    private static void Leave<TKey>(Dictionary<TKey, Task> last, TKey key, Task operation)
        where TKey : notnull
    {
        if (last[key] == operation) last.Remove(key);
    }
}
