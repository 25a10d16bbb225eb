using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Connections;

/// <summary>
/// A circuit breaker for a database server that accepts connections but does not respond, such as a frozen process. Without it, each caller
/// would wait for the timeouts of all callers ahead of it. A slow statement does not open the breaker; it opens only if a new connection
/// also times out.
/// </summary>
internal sealed class StallDetector(StorageConnections connections) : IDisposable
{
    private static readonly TimeSpan SlowCall = TimeSpan.FromSeconds(2);

    // Network timeouts always use the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;

    // Completes when a stall is detected, and is replaced when the server responds again.
    private volatile TaskCompletionSource _stall = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastAnswer;
    private int _isProbing;
    private volatile bool _isDisposed;

    private bool IsStalled => _stall.Task.IsCompleted;

    /// <summary>Runs a database call, but stops waiting for it when the server is stalled. The outcome of such a call is unknown.</summary>
    /// <exception cref="StoreUnavailableException">The server is stalled. The exception has no inner exception.</exception>
    internal async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        if (IsStalled) throw CreateError();
        var call = work();
        const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        await ((Task)call).WaitAsync(SlowCall, _clock).ConfigureAwait(Quietly);
        while (!call.IsCompleted)
        {
            if (IsStalled)
            {
                _ = ObserveAsync(call);
                throw CreateError();
            }

            StartProbe();
            await ((Task)Task.WhenAny(call, _stall.Task)).WaitAsync(SlowCall, _clock).ConfigureAwait(Quietly);
        }

        var result = await call;
        Volatile.Write(ref _lastAnswer, _clock.GetTimestamp());
        return result;
    }

    /// <summary>Stops probing after the current attempt.</summary>
    public void Dispose() => _isDisposed = true;

    private static async Task ObserveAsync(Task abandoned) => await abandoned.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static bool IsTimeout(Exception? error) => error switch
    {
        null => false,
        TimeoutException => true,
        AggregateException several => several.InnerExceptions.Any(IsTimeout),
        _ => IsTimeout(error.InnerException),
    };

    private StoreUnavailableException CreateError() => new($"The database server is not responding: {connections.Place}.");

    private void StartProbe()
    {
        if (_clock.GetElapsedTime(Volatile.Read(ref _lastAnswer)) < SlowCall || Interlocked.Exchange(ref _isProbing, 1) == 1) return;
        _ = Task.Run(ProbeUntilAnsweredAsync);
    }

    private async Task ProbeUntilAnsweredAsync()
    {
        try
        {
            while (!_isDisposed)
            {
                var began = _clock.GetTimestamp();
                if (!await ProbeTimesOutAsync() || Volatile.Read(ref _lastAnswer) > began) break;
                _stall.TrySetResult();
            }
        }
        finally
        {
            Volatile.Write(ref _lastAnswer, _clock.GetTimestamp());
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
            await using var connection = await connections.OpenAppendAsync(CancellationToken.None);
            return false;
        }
        catch (Exception e) when (DatabaseFaults.IsDatabase(e))
        {
            return IsTimeout(e);
        }
    }
}
