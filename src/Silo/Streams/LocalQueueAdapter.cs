using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>
/// A persistent stream provider with one <see cref="LocalStreamQueue"/> per silo. Each silo publishes to its own queue and delivers from
/// it, so no queue
/// moves when a silo dies (docs/adr/0021).
/// </summary>
internal sealed class LocalQueueAdapter(string name, bool isSilo)
    : IQueueAdapterFactory, IQueueAdapter, IQueueAdapterCache, IStreamQueueMapper, IStreamQueueBalancer
{
    private readonly QueueId _id = QueueId.GetQueueId(name, 0, 0);
    private readonly LocalStreamQueue _queue = new();

    public string Name => name;

    // Each silo numbers its own messages, so subscribers cannot compare sequence tokens.
    public bool IsRewindable => false;

    // A client has no pulling agent to read a queue.
    public StreamProviderDirection Direction => isSilo ? StreamProviderDirection.ReadWrite : StreamProviderDirection.ReadOnly;

    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        foreach (var payload in events) _queue.Add(streamId, payload!);
        return Task.CompletedTask;
    }

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => _queue;

    public IQueueCache CreateQueueCache(QueueId queueId) => new StreamDeliveryCache();

    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult<IQueueAdapter>(this);

    public IQueueAdapterCache GetQueueAdapterCache() => this;

    public IStreamQueueMapper GetStreamQueueMapper() => this;

    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    public IEnumerable<QueueId> GetAllQueues() => [_id];

    public QueueId GetQueueForStream(StreamId streamId) => _id;

    public IEnumerable<QueueId> GetMyQueues() => [_id];

    public Task Initialize(IStreamQueueMapper queueMapper) => Task.CompletedTask;

    public Task Shutdown() => Task.CompletedTask;

    public bool SubscribeToQueueDistributionChangeEvents(IStreamQueueBalanceListener observer) => true;

    public bool UnSubscribeFromQueueDistributionChangeEvents(IStreamQueueBalanceListener observer) => true;
}
