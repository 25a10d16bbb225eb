using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Streams;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Streams;

/// <summary>Subscribes to event streams, from a silo or from a client.</summary>
internal sealed class StreamSubscriber(IClusterClient cluster, TimeProvider time, ILogger<StreamSubscriber> log) : IEventSubscriber
{
    public IEventSubscription SubscribeToChanges(TenantId tenant, Action<ImmutableArray<Change>> handler) =>
        Subscribe<ChangeBatch>(StreamNames.GetChangesId(tenant), batch => handler(batch.Changes));

    public IEventSubscription SubscribeToInbox(string inbox, Action<RunUpdate> handler) => Subscribe(StreamNames.GetInboxId(inbox), handler);

    private EventSubscription<T> Subscribe<T>(StreamId id, Action<T> handler) =>
        new(cluster.GetStreamProvider(StreamNames.Provider).GetStream<T>(id), handler, time, log);
}
