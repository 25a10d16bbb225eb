using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>Keeps a dead subscriber or gateway from stalling the pulling agent's deliveries.</summary>
internal sealed class DeliveryCallFilter : IOutgoingGrainCallFilter
{
    // Otherwise a response that is lost with a gateway blocks its subscriber for Orleans' response timeout of 30 seconds.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    // The interface is internal to Orleans. If it is renamed, the silo fails to start.
    private static readonly Type Subscriber =
        typeof(IStreamProvider).Assembly.GetType("Orleans.Streams.IStreamConsumerExtension", throwOnError: true)!;

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (context.InterfaceMethod.DeclaringType != Subscriber) return context.Invoke();
        if (context.MethodName == "GetSequenceToken")
        {
            // The agent pauses all streams while it asks a new stream's subscribers where to resume. These streams cannot rewind, so the answer
            // is always null.
            context.Result = null;
            return Task.CompletedTask;
        }

        var call = context.Invoke();
        call.Ignore();
        return call.WaitAsync(CallTimeout);
    }
}
