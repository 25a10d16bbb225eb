using System.Collections.Concurrent;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Holds weak references to the observers registered with the silo.</summary>
internal sealed class ObserverRegistry(VirtualSilo host)
{
    private const int FirstSweep = 1_024;
    private static readonly GrainType ObserverType = GrainType.Create("sys.observer");

    private readonly ConcurrentDictionary<GrainId, ObserverQueue> _observers = new();
    private long _number;
    private int _sweepAt = FirstSweep;

    internal GrainReference Add(Type interfaceType, IGrainObserver observer)
    {
        ArgumentNullException.ThrowIfNull(observer);
        if (observer is GrainReference)
            throw new ArgumentException("Argument obj is already a reference.", nameof(observer));
        if (observer is IGrainBase)
            throw new ArgumentException("A grain is not an observer object; use AsReference.", nameof(observer));
        Sweep();
        var id = GrainId.Create(ObserverType, Interlocked.Increment(ref _number).ToString(CultureInfo.InvariantCulture));
        var queue = new ObserverQueue(host, id, observer);
        _observers[id] = queue;
        return host.References.Create(interfaceType, id);
    }

    internal void Remove(IGrainObserver observer)
    {
        if (_observers.TryRemove(((IAddressable)observer).GetGrainId(), out var queue))
            queue.Kill(new GrainHostUnavailableException($"{queue.Name} was deleted."));
    }

    internal TurnQueue? Find(GrainId id) => _observers.GetValueOrDefault(id);

    internal static bool Is(GrainId id) => id.Type == ObserverType;

    internal void Kill(Exception error)
    {
        foreach (var queue in _observers.Values)
            queue.Kill(error);
    }

    // Owners may drop an observer without deleting its reference. The leftover entries are small, so they are removed only when the entry
    // count has doubled.
    private void Sweep()
    {
        if (_observers.Count < _sweepAt)
            return;
        foreach (var (id, queue) in _observers)
        {
            if (!queue.IsAlive)
                _observers.TryRemove(id, out _);
        }

        _sweepAt = Math.Max(FirstSweep, _observers.Count * 2);
    }
}

/// <summary>Runs the calls to one observer one at a time, in order.</summary>
internal sealed class ObserverQueue(VirtualSilo host, GrainId id, IGrainObserver observer) : LocalQueue(host, id.ToString())
{
    private readonly WeakReference<IGrainObserver> _observer = new(observer);

    internal bool IsAlive => _observer.TryGetTarget(out _);

    internal override Orleans.Serialization.Invocation.ITargetHolder TargetOf(GrainCall call) =>
        _observer.TryGetTarget(out var target)
            ? new Holder(target)
            : throw new GrainHostUnavailableException($"{call.Describe()}: the observer was collected.");

    private sealed class Holder(object target) : Orleans.Serialization.Invocation.ITargetHolder
    {
        public object? GetTarget() => target;

        public object? GetComponent(Type componentType) => null;
    }
}
