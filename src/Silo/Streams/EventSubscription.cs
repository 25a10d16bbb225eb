using Cavra.Actors.Operations;
using Cavra.Actors.Streams;
using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>Maintains this process's only subscription to a stream.</summary>
internal sealed partial class EventSubscription<T> : IEventSubscription
{
    private static readonly TimeSpan MinRetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan UnsubscribeTimeout = TimeSpan.FromSeconds(2);

    private readonly IAsyncStream<T> _stream;
    private readonly Action<T> _handler;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _disposeSource = new();
    private StreamSubscriptionHandle<T>? _handle;
    private Task _subscribeTask;
    private bool _isDisposed;

    public EventSubscription(IAsyncStream<T> stream, Action<T> handler, TimeProvider time, ILogger log)
    {
        (_stream, _handler, _time, _log) = (stream, handler, time, log);
        Established = _subscribeTask = SubscribeWithRetriesAsync(_disposeSource.Token);
    }

    public Task Established { get; }

    public void Resubscribe()
    {
        lock (_lock)
        {
            if (!_isDisposed && _subscribeTask.IsCompleted) _subscribeTask = SubscribeWithRetriesAsync(_disposeSource.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            if (_isDisposed) return;
            _isDisposed = true;
        }

        await _disposeSource.CancelAsync();
        await _subscribeTask;
        _disposeSource.Dispose();
        try
        {
            if (_handle is { } handle) await handle.UnsubscribeAsync().WaitAsync(UnsubscribeTimeout);
        }
        catch (Exception e)
        {
            // Orleans removes the subscription when a delivery finds that this process is gone.
            LogUnsubscribeFailed(_log, _stream.StreamId, e.Message);
        }
    }

    private async Task SubscribeWithRetriesAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; !cancellationToken.IsCancellationRequested; attempt++)
        {
            try
            {
                await ReplaceSubscriptionAsync(mayHaveOrphans: attempt > 1 || _handle is not null).WaitAsync(cancellationToken);
                return;
            }
            catch (Exception e)
            {
                if (cancellationToken.IsCancellationRequested) return;
                LogSubscribeFailed(_log, attempt == 1 ? LogLevel.Warning : LogLevel.Debug, _stream.StreamId, e.Message);
            }

            var interval = RetryDelay.CalculateBackoff(attempt, MinRetryInterval, MaxRetryInterval);
            await Task.Delay(interval, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReplaceSubscriptionAsync(bool mayHaveOrphans)
    {
        // A failed attempt may still have stored a subscription. Remove such orphans first, so that they do not accumulate.
        List<StreamSubscriptionHandle<T>> existing = mayHaveOrphans ? [.. await _stream.GetAllSubscriptionHandles()] : [];
        foreach (var orphan in existing.Where(other => other.HandleId != _handle?.HandleId)) await orphan.UnsubscribeAsync();
        var previous = _handle;
        _handle = await _stream.SubscribeAsync((message, _) =>
        {
            _handler(message);
            return Task.CompletedTask;
        });
        if (previous is not null) await previous.UnsubscribeAsync();
    }

    [LoggerMessage(Message = "Cannot subscribe to stream {Stream}; retrying, and reading its events from the database in the meantime: {Reason}", EventId = 9100)]
    private static partial void LogSubscribeFailed(ILogger log, LogLevel level, StreamId stream, string reason);

    [LoggerMessage(9101, LogLevel.Debug, "Cannot unsubscribe from stream {Stream}: {Reason}")]
    private static partial void LogUnsubscribeFailed(ILogger log, StreamId stream, string reason);
}
