using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Maps grain IDs to their activations.</summary>
internal sealed class GrainDirectory(VirtualSilo host)
{
    private readonly ConcurrentDictionary<GrainId, Activation> _activations = new();

    internal int Count => _activations.Count;

    internal TurnQueue Locate(GrainClass grainClass, GrainId id) => _activations.TryGetValue(id, out var activation)
        ? activation
        : _activations.GetOrAdd(id, static (id, arg) => new Activation(arg.host, arg.grainClass, id), (host, grainClass));

    internal void Remove(Activation activation) => _activations.TryRemove(KeyValuePair.Create(activation.GrainId, activation));

    internal void Replace(Activation activation, Activation successor) => _activations[activation.GrainId] = successor;

    /// <summary>Returns all activations, sorted by name so that the order is deterministic.</summary>
    internal List<Activation> All()
    {
        var all = _activations.Values.ToList();
        all.Sort(static (a, b) => string.CompareOrdinal(a.Name, b.Name));
        return all;
    }

    /// <summary>Starts deactivating the activations that have been idle for their collection age.</summary>
    internal void Collect(long now)
    {
        foreach (var activation in All())
            activation.TryCollect(now);
    }
}
