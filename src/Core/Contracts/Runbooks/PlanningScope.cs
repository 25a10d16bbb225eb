namespace Cavra.Actors.Runbooks;

/// <summary>
/// Belongs to one request while it is planned, or to one step while it is checked or run. That work is a deep tree of pure functions, so its
/// parsers and long loops look the scope up instead of receiving it. No text outlives its scope, because it can contain secrets.
/// </summary>
public sealed class PlanningScope : IDisposable
{
    /// <summary>Holds the few forms of the longest SQL script.</summary>
    private const long MaxBytes = 96 * 1024 * 1024;

    private const int EntryBytes = 256;
    private static readonly AsyncLocal<PlanningScope?> Current = new();

    private readonly PlanningScope? _outer = Current.Value;
    private readonly Lock _lock = new();
    private readonly CancellationToken _cancellationToken;
    private Dictionary<object, object>? _results = [];
    private long _bytes;

    /// <summary>Makes the scope current for the calling method and everything that it starts.</summary>
    public PlanningScope(CancellationToken cancellationToken)
    {
        _cancellationToken = cancellationToken;
        Current.Value = this;
    }

    /// <summary>Is cancelled when the caller has gone. Outside a scope, it never is.</summary>
    public static CancellationToken Cancellation => Current.Value?._cancellationToken ?? CancellationToken.None;

    /// <summary>Opens a scope that is never cancelled. Returns null if the caller already has one.</summary>
    public static PlanningScope? OpenIfMissing() => Current.Value?._results is null ? new(CancellationToken.None) : null;

    /// <summary>Computes a result that many rules need only once for the scope. Callers must not modify it.</summary>
    /// <param name="key">Everything that the result depends on, apart from its type.</param>
    /// <param name="estimateBytes">Returns roughly how much memory the result and its key use.</param>
    public static T GetOrCompute<TKey, T>(TKey key, Func<T> compute, Func<T, long> estimateBytes)
        where T : class
    {
        if (Current.Value is not { } scope)
            return compute();
        object typedKey = (key, typeof(T));
        if (scope.Find(typedKey) is T known)
            return known;
        var result = compute();
        scope.Add(typedKey, result, EntryBytes + estimateBytes(result));
        return result;
    }

    public void Dispose()
    {
        Current.Value = _outer;
        // A task that was started in the scope can outlive it.
        lock (_lock)
            _results = null;
    }

    private object? Find(object key)
    {
        lock (_lock)
            return _results?.GetValueOrDefault(key);
    }

    private void Add(object key, object result, long bytes)
    {
        lock (_lock)
        {
            if (_results is null)
                return;
            if (_bytes + bytes > MaxBytes)
            {
                _results.Clear();
                _bytes = 0;
            }

            _results[key] = result;
            _bytes += bytes;
        }
    }
}
