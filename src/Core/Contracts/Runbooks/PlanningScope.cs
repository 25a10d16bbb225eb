namespace Cavra.Actors.Runbooks;

/// <summary>
/// Belongs to one request while it is planned. Planning is a deep tree of pure functions, so its few long loops look the scope up instead of
/// receiving it.
/// </summary>
public sealed class PlanningScope : IDisposable
{
    private const int MaxResults = 8;
    private static readonly AsyncLocal<PlanningScope?> Current = new();

    private readonly PlanningScope? _outer = Current.Value;
    private readonly Dictionary<object, object> _results = [];
    private readonly Lock _lock = new();
    private readonly CancellationToken _cancellationToken;

    /// <summary>Makes the scope current for the calling method and everything that it starts.</summary>
    public PlanningScope(CancellationToken cancellationToken)
    {
        _cancellationToken = cancellationToken;
        Current.Value = this;
    }

    /// <summary>Is cancelled when the caller has gone. Outside a scope, it never is.</summary>
    public static CancellationToken Cancellation => Current.Value?._cancellationToken ?? CancellationToken.None;

    /// <summary>Computes a large, immutable result that many rules need only once for the request.</summary>
    public static T GetOrCompute<T>(object key, Func<T> compute)
        where T : class
    {
        if (Current.Value is not { } scope)
            return compute();
        lock (scope._lock)
        {
            if (scope._results.TryGetValue(key, out var known))
                return (T)known;
            if (scope._results.Count == MaxResults)
                scope._results.Clear();
            var result = compute();
            scope._results[key] = result;
            return result;
        }
    }

    public void Dispose()
    {
        Current.Value = _outer;
        // A task that was started in the scope can outlive it.
        lock (_lock)
            _results.Clear();
    }
}
