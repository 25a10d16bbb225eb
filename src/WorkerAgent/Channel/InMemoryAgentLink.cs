using System.Threading.Channels;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// One end of an in-process worker channel. Used by the worker embedded in the server (<c>transport_channel</c> is <c>in_process</c>) and
/// by tests.
/// </summary>
public sealed class InMemoryAgentLink : IAgentLink
{
    // The number of unread frames that can be buffered in each direction.
    private const int Capacity = 1024;
    private const int LargestBatch = 64;
    private readonly Channel<AgentFrame> _in;
    private readonly Channel<AgentFrame> _out;

    private InMemoryAgentLink(Channel<AgentFrame> incoming, Channel<AgentFrame> outgoing) => (_in, _out) = (incoming, outgoing);

    /// <summary>Creates two connected links. Frames sent on one are received on the other.</summary>
    public static (InMemoryAgentLink Agent, InMemoryAgentLink Host) Pair()
    {
        var down = System.Threading.Channels.Channel.CreateBounded<AgentFrame>(Capacity);
        var up = System.Threading.Channels.Channel.CreateBounded<AgentFrame>(Capacity);
        return (new InMemoryAgentLink(down, up), new InMemoryAgentLink(up, down));
    }

    /// <inheritdoc/>
    public async ValueTask Send(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var frame in frames)
                await _out.Writer.WriteAsync(frame, cancellationToken);
        }
        catch (ChannelClosedException error)
        {
            throw new AgentServerException("unreachable", "the channel is closed", error);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ImmutableArray<AgentFrame>> Receive(CancellationToken cancellationToken)
    {
        if (!await _in.Reader.WaitToReadAsync(cancellationToken))
            return [];
        var frames = ImmutableArray.CreateBuilder<AgentFrame>();
        while (frames.Count < LargestBatch && _in.Reader.TryRead(out var frame))
            frames.Add(frame);
        return frames.DrainToImmutable();
    }

    /// <summary>Closes the channel in both directions.</summary>
    public ValueTask DisposeAsync()
    {
        _in.Writer.TryComplete();
        _out.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }
}
