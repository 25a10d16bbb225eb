using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>A silo's in-memory stream queue. Its only reader, the silo's pulling agent, waits for a message instead of polling.</summary>
internal sealed class LocalStreamQueue : IQueueAdapterReceiver
{
    private readonly Lock _lock = new();
    private readonly BoundedMessageBuffer _buffer = new();
    private TaskCompletionSource? _waitingReader;
    private long _sequence;

    public void Add(StreamId stream, object payload)
    {
        TaskCompletionSource? reader;
        lock (_lock)
        {
            _buffer.Add(new(stream, ++_sequence, payload));
            (reader, _waitingReader) = (_waitingReader, null);
        }

        reader?.TrySetResult();
    }

    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        // Orleans cancels the token when the silo stops.
        await WaitForMessageAsync().WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        List<IBatchContainer> messages = [];
        lock (_lock)
        {
            while (messages.Count < maxCount && _buffer.TryTake(out var message)) messages.Add(message);
        }

        return messages;
    }

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    public Task Shutdown(TimeSpan timeout) => Task.CompletedTask;

    private Task WaitForMessageAsync()
    {
        lock (_lock)
            return _buffer.Count > 0 ? Task.CompletedTask : (_waitingReader ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }
}
