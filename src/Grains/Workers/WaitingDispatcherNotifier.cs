using Cavra.Actors.Domain.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Remembers the dispatchers whose reservations the worker refused, and tells them when it can accept work again.</summary>
internal sealed class WaitingDispatcherNotifier(WorkerGrainServices services)
{
    /// <summary>The maximum number of dispatchers to notify when a slot becomes free. Any others find out when they retry.</summary>
    private const int MaxWaitingDispatchers = 10_000;

    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);

    public bool HasWaiting => _waiting.Count > 0;

    public void AddWaiting(string dispatchKey)
    {
        if (_waiting.Count < MaxWaitingDispatchers) _waiting.Add(dispatchKey);
    }

    /// <summary>Tells the dispatcher that reserved a slot that it is free. A waiting dispatcher is notified with the others instead.</summary>
    public void NotifySlotReleased(string dispatchKey, WorkerStatus status)
    {
        if (!_waiting.Contains(dispatchKey)) _ = services.GetDispatcher(dispatchKey).OnWorkerLoadChangedAsync(services.Id, status.Load);
    }

    public void NotifyWaiting(WorkerStatus status)
    {
        foreach (var key in _waiting) services.ObserveInBackground(services.GetDispatcher(key).OnWorkerLoadChangedAsync(services.Id, status.Load));
        _waiting.Clear();
    }
}
