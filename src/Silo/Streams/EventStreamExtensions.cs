using Cavra.Actors.Operations;
using Cavra.Actors.Streams;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Providers;
using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>Configures the Orleans streams that carry changes and run events to API hosts (docs/adr/0021 and 0032).</summary>
internal static class EventStreamExtensions
{
    /// <summary>The Orleans pulling agent drops its cached subscribers for a stream that has had no message for this long.</summary>
    public static readonly TimeSpan InactivityTimeout = TimeSpan.FromDays(1);

    public static void AddEventStreams(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton<IEventPublisher, StreamPublisher>().AddSingleton<IEventSubscriber, StreamSubscriber>();
        silo.AddOutgoingGrainCallFilter<StreamDeliveryCallFilter>();
        silo.AddPersistentStreams(StreamNames.Provider, static (_, name) => new LocalQueueAdapter(name, isSilo: true), static streams =>
        {
            // Implicit subscriptions reach only grains, not API hosts.
            streams.ConfigureStreamPubSub(StreamPubSubType.ExplicitGrainBasedOnly);
            streams.ConfigurePartitionBalancing(static (s, name) => (LocalQueueAdapter)s.GetRequiredKeyedService<IQueueAdapterFactory>(name));
            streams.ConfigureBackoffProvider(static (_, _) => (IMessageDeliveryBackoffProvider)new DeliveryBackoffProvider());
            streams.ConfigurePullingAgent(static options => options.Configure(static agent =>
            {
                // Reads block until a message arrives, so this polling period applies only after a stream's first message.
                agent.GetQueueMsgsTimerPeriod = TimeSpan.FromMilliseconds(10);
                agent.BatchContainerBatchSize = 64;
                agent.MaxEventDeliveryTime = TimeSpan.FromSeconds(5);
                agent.StreamInactivityPeriod = InactivityTimeout;
            }));
        });
    }

    public static void AddEventStreams(this IClientBuilder client)
    {
        client.Services.AddSingleton<IEventSubscriber, StreamSubscriber>();
        client.AddPersistentStreams(
            StreamNames.Provider,
            static (_, name) => new LocalQueueAdapter(name, isSilo: false),
            static streams => streams.ConfigureStreamPubSub(StreamPubSubType.ExplicitGrainBasedOnly));
    }

    /// <summary>Retries stream deliveries after 100 ms to 800 ms. The Orleans default starts at one second.</summary>
    private sealed class DeliveryBackoffProvider : IMessageDeliveryBackoffProvider
    {
        public TimeSpan Next(int attempt) => RetryDelay.CalculateBackoff(attempt + 1, TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(800));
    }
}
