using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Maps grain IDs to their activations.</summary>
internal sealed class GrainDirectory(VirtualSilo host)
{
    private readonly ConcurrentDictionary<GrainId, Activation> _activations = new();

    internal int Count => _activations.Count;

    internal TurnQueue GetOrCreateActivation(GrainClassMetadata grainClass, GrainId id) => _activations.TryGetValue(id, out var activation)
        ? activation
        : _activations.GetOrAdd(id, static (id, arg) => new Activation(arg.host, arg.grainClass, id), (host, grainClass));

    internal void RemoveActivation(Activation activation) => _activations.TryRemove(KeyValuePair.Create(activation.GrainId, activation));

    internal void ReplaceActivation(Activation activation, Activation successor) => _activations[activation.GrainId] = successor;

    /// <summary>Returns all activations, sorted by name so that the order is deterministic.</summary>
    internal List<Activation> GetActivations()
    {
        var activations = _activations.Values.ToList();
        activations.Sort(static (a, b) => string.CompareOrdinal(a.Name, b.Name));
        return activations;
    }

    /// <summary>Starts deactivating the activations that have been idle for their collection age.</summary>
    internal void CollectIdleActivations(long now)
    {
        foreach (var activation in GetActivations())
            activation.TryCollect(now);
    }
}
