using System.Collections.Concurrent;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// The channels of workers that end in this process, by the references that their grains have. A grain on the same silo hands its frames over
/// directly: through Orleans each would be two messages.
/// </summary>
public sealed class LocalChannels
{
    private readonly ConcurrentDictionary<IAgentChannel, IAgentChannel> _channels = new();

    /// <summary>The channel is here, until <see cref="Remove"/>. Any thread may send by it.</summary>
    public void Add(IAgentChannel reference, IAgentChannel channel) => _channels[reference] = channel;

    /// <summary>The channel has ended.</summary>
    public void Remove(IAgentChannel reference) => _channels.TryRemove(reference, out _);

    /// <summary>The channel itself when it is here, else the reference.</summary>
    internal IAgentChannel Nearest(IAgentChannel reference) => _channels.GetValueOrDefault(reference, reference);
}
