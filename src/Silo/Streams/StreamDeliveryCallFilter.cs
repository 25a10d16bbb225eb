using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>Prevents a dead subscriber or gateway from stalling the deliveries of the Orleans pulling agent.</summary>
internal sealed class StreamDeliveryCallFilter : IOutgoingGrainCallFilter
{
    // Without this timeout, a response that is lost when a gateway dies would block its subscriber for the 30-second Orleans response
    // timeout.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    // The interface is internal to Orleans. If it is renamed, the silo fails to start.
    private static readonly Type ConsumerExtensionType =
        typeof(IStreamProvider).Assembly.GetType("Orleans.Streams.IStreamConsumerExtension", throwOnError: true)!;

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (context.InterfaceMethod.DeclaringType != ConsumerExtensionType) return context.Invoke();
        if (context.MethodName == "GetSequenceToken")
        {
            // The pulling agent pauses all streams while it queries a new stream's subscribers for their resume position. These streams
            // cannot rewind, so skip the call: the result is always null.
            context.Result = null;
            return Task.CompletedTask;
        }

        var call = context.Invoke();
        call.Ignore();
        return call.WaitAsync(CallTimeout);
    }
}
