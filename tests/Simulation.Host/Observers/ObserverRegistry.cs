using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Holds weak references to the observers registered with the silo.</summary>
internal sealed class ObserverRegistry(VirtualSilo silo)
{
    private const int MinSweepThreshold = 1_024;
    private static readonly GrainType ObserverType = GrainType.Create("sys.observer");

    private readonly ConcurrentDictionary<GrainId, ObserverQueue> _observers = new();
    private long _lastObserverId;
    private int _sweepThreshold = MinSweepThreshold;

    internal GrainReference AddObserver(Type interfaceType, IGrainObserver observer)
    {
        ArgumentNullException.ThrowIfNull(observer);
        if (observer is GrainReference)
            throw new ArgumentException("Argument obj is already a reference.", nameof(observer));
        if (observer is IGrainBase)
            throw new ArgumentException("A grain is not an observer object; use AsReference.", nameof(observer));
        RemoveCollectedObservers();
        var id = GrainId.Create(ObserverType, Interlocked.Increment(ref _lastObserverId).ToString(CultureInfo.InvariantCulture));
        var queue = new ObserverQueue(silo, id, observer);
        _observers[id] = queue;
        return silo.References.CreateReference(interfaceType, id);
    }

    internal void RemoveObserver(IGrainObserver observer)
    {
        if (_observers.TryRemove(((IAddressable)observer).GetGrainId(), out var queue))
            queue.Kill(new GrainHostUnavailableException($"{queue.Name} was deleted."));
    }

    internal TurnQueue? FindQueue(GrainId id) => _observers.GetValueOrDefault(id);

    internal static bool IsObserverId(GrainId id) => id.Type == ObserverType;

    internal void KillAllQueues(Exception error)
    {
        foreach (var queue in _observers.Values)
            queue.Kill(error);
    }

    // Owners may drop an observer without deleting its reference. The leftover entries are small, so they are removed only when the entry
    // count has doubled.
    private void RemoveCollectedObservers()
    {
        if (_observers.Count < _sweepThreshold)
            return;
        foreach (var (id, queue) in _observers)
        {
            if (!queue.IsAlive)
                _observers.TryRemove(id, out _);
        }

        _sweepThreshold = Math.Max(MinSweepThreshold, _observers.Count * 2);
    }
}

/// <summary>Runs the calls to one observer one at a time, in order.</summary>
internal sealed class ObserverQueue(VirtualSilo silo, GrainId id, IGrainObserver observer) : StandaloneTurnQueue(silo, id.ToString())
{
    private readonly WeakReference<IGrainObserver> _observer = new(observer);

    internal bool IsAlive => _observer.TryGetTarget(out _);

    internal override Orleans.Serialization.Invocation.ITargetHolder GetCallTarget(GrainCall call) =>
        _observer.TryGetTarget(out var target)
            ? new ObserverTargetHolder(target)
            : throw new GrainHostUnavailableException($"{call.Describe()}: the observer was collected.");

    private sealed class ObserverTargetHolder(object target) : Orleans.Serialization.Invocation.ITargetHolder
    {
        public object? GetTarget() => target;

        public object? GetComponent(Type componentType) => null;
    }
}
