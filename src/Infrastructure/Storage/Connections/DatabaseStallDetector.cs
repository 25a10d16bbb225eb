using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// A circuit breaker for a database server that accepts connections but does not respond, such as a frozen process. Without it, each caller
/// would wait for the timeouts of all callers ahead of it. A slow statement does not open the breaker; it opens only if a new connection
/// also times out.
/// </summary>
internal sealed class DatabaseStallDetector(StorageConnections connections) : IDisposable
{
    private static readonly TimeSpan SlowCallThreshold = TimeSpan.FromSeconds(2);

    // Network timeouts always use the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;

    // Completes when a stall is detected, and is replaced when the server responds again.
    private volatile TaskCompletionSource _stall = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastResponseTimestamp;
    private int _isProbing;
    private volatile bool _isDisposed;

    private bool IsStalled => _stall.Task.IsCompleted;

    /// <summary>Runs a database call, but stops waiting for it when the server is stalled. The outcome of such a call is unknown.</summary>
    /// <exception cref="StoreUnavailableException">The server is stalled. The exception has no inner exception.</exception>
    internal async Task<T> RunUnlessStalledAsync<T>(Func<Task<T>> work)
    {
        if (IsStalled) throw CreateStalledException();
        var call = work();
        const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        await ((Task)call).WaitAsync(SlowCallThreshold, _clock).ConfigureAwait(Quietly);
        while (!call.IsCompleted)
        {
            if (IsStalled)
            {
                _ = ObserveAbandonedCallAsync(call);
                throw CreateStalledException();
            }

            StartProbe();
            await ((Task)Task.WhenAny(call, _stall.Task)).WaitAsync(SlowCallThreshold, _clock).ConfigureAwait(Quietly);
        }

        var result = await call;
        Volatile.Write(ref _lastResponseTimestamp, _clock.GetTimestamp());
        return result;
    }

    /// <summary>Stops probing after the current attempt.</summary>
    public void Dispose() => _isDisposed = true;

    private static async Task ObserveAbandonedCallAsync(Task abandoned) => await abandoned.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static bool IsTimeout(Exception? error) => error switch
    {
        null => false,
        TimeoutException => true,
        AggregateException aggregate => aggregate.InnerExceptions.Any(IsTimeout),
        _ => IsTimeout(error.InnerException),
    };

    private StoreUnavailableException CreateStalledException() => new($"The database server is not responding: {connections.Location}.");

    private void StartProbe()
    {
        if (_clock.GetElapsedTime(Volatile.Read(ref _lastResponseTimestamp)) < SlowCallThreshold || Interlocked.Exchange(ref _isProbing, 1) == 1)
            return;
        _ = Task.Run(ProbeUntilResponsiveAsync);
    }

    private async Task ProbeUntilResponsiveAsync()
    {
        try
        {
            while (!_isDisposed)
            {
                var probeStart = _clock.GetTimestamp();
                if (!await ProbeTimesOutAsync() || Volatile.Read(ref _lastResponseTimestamp) > probeStart) break;
                _stall.TrySetResult();
            }
        }
        finally
        {
            Volatile.Write(ref _lastResponseTimestamp, _clock.GetTimestamp());
            if (IsStalled) _stall = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _isProbing, 0);
        }
    }

    // Uses a dedicated connection, because slow statements may have exhausted the pools. A refused connection is not a stall: callers
    // already fail fast in that case.
    private async Task<bool> ProbeTimesOutAsync()
    {
        try
        {
            await using var connection = await connections.OpenAppendConnectionAsync(CancellationToken.None);
            return false;
        }
        catch (Exception e) when (DatabaseFaultClassifier.IsDatabaseError(e))
        {
            return IsTimeout(e);
        }
    }
}
