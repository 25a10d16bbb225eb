using System.Collections.Concurrent;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// The worker channels that terminate in this process, keyed by their observer references. A grain on the same silo passes frames to them
/// directly, which saves two Orleans messages per frame.
/// </summary>
public sealed class LocalWorkerChannelRegistry
{
    private readonly ConcurrentDictionary<IAgentChannel, IAgentChannel> _channels = new();
    private readonly ConcurrentDictionary<WorkerId, WorkerChannelLink> _links = new();

    /// <summary>Registers a local channel until <see cref="Remove"/> is called. Any thread may send through the channel.</summary>
    public void Add(IAgentChannel reference, IAgentChannel channel)
    {
        _channels[reference] = channel;
        if (channel is WorkerChannelLink link) _links[link.Worker] = link;
    }

    public void Remove(IAgentChannel reference)
    {
        if (_channels.TryRemove(reference, out var channel) && channel is WorkerChannelLink link) _links.TryRemove(new(link.Worker, link));
    }

    /// <summary>Returns the worker's newest channel, or null if it has none to this process.</summary>
    internal WorkerChannelLink? FindLink(WorkerId worker) => _links.GetValueOrDefault(worker);

    /// <summary>Returns the channel itself if it is in this process; otherwise the reference.</summary>
    internal IAgentChannel ResolveChannel(IAgentChannel reference) => _channels.GetValueOrDefault(reference, reference);
}
