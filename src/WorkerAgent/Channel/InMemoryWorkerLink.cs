using System.Threading.Channels;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// One end of an in-process worker channel. Used by the worker embedded in the server (<c>transport_channel</c> is <c>in_process</c>) and
/// by tests.
/// </summary>
public sealed class InMemoryWorkerLink : IWorkerLink
{
    // The number of unread frames that can be buffered in each direction.
    private const int Capacity = 1024;
    private const int MaxBatchSize = 64;
    private readonly Channel<AgentFrame> _incoming;
    private readonly Channel<AgentFrame> _outgoing;

    private InMemoryWorkerLink(Channel<AgentFrame> incoming, Channel<AgentFrame> outgoing) => (_incoming, _outgoing) = (incoming, outgoing);

    /// <summary>Creates two connected links. Frames sent on one are received on the other.</summary>
    public static (InMemoryWorkerLink Agent, InMemoryWorkerLink Host) CreatePair()
    {
        var toWorker = System.Threading.Channels.Channel.CreateBounded<AgentFrame>(Capacity);
        var toServer = System.Threading.Channels.Channel.CreateBounded<AgentFrame>(Capacity);
        return (new InMemoryWorkerLink(toWorker, toServer), new InMemoryWorkerLink(toServer, toWorker));
    }

    /// <inheritdoc/>
    public async ValueTask SendFramesAsync(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var frame in frames)
                await _outgoing.Writer.WriteAsync(frame, cancellationToken);
        }
        catch (ChannelClosedException error)
        {
            throw new OrchestratorClientException("unreachable", "the channel is closed", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> ReceiveFramesAsync(CancellationToken cancellationToken)
    {
        if (!await _incoming.Reader.WaitToReadAsync(cancellationToken))
            return [];
        var frames = ImmutableArray.CreateBuilder<AgentFrame>();
        while (frames.Count < MaxBatchSize && _incoming.Reader.TryRead(out var frame))
            frames.Add(frame);
        return frames.DrainToImmutable();
    }

    /// <summary>Closes the channel in both directions.</summary>
    public ValueTask DisposeAsync()
    {
        _incoming.Writer.TryComplete();
        _outgoing.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }
}
