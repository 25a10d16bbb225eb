using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A dispatcher's view of a worker. The load is the last reported value plus reservations in progress.</summary>
internal sealed class TrackedWorker(WorkerView view)
{
    public WorkerView View { get; private set; } = view;

    public WorkerId Id => View.WorkerId;

    public int Load { get; set; } = view.CurrentLoad - view.Waiting;

    public bool HasCapacity => Load < View.MaxConcurrency;

    /// <summary>Whether the worker refused a reservation. The dispatcher skips the worker until it reports free capacity.</summary>
    public bool IsRefusing { get; set; }

    /// <summary>Incremented on every update from the worker, so that a stale reply cannot set <see cref="IsRefusing"/>.</summary>
    public int Epoch { get; private set; }

    /// <summary>The sequence number of the worker's last selection. Ties in load go to the least recently selected worker.</summary>
    public long LastSelection { get; set; }

    public void UpdateLoad(int load)
    {
        Load = load;
        IsRefusing = false;
        Epoch++;
    }

    /// <summary>Applies a newer view. Returns true if the change can affect matching.</summary>
    public bool UpdateView(WorkerView view)
    {
        var changed = !AreEquivalentForMatching(View, view);
        View = view;
        UpdateLoad(view.CurrentLoad - view.Waiting);
        return changed;
    }

    private static bool AreEquivalentForMatching(WorkerView a, WorkerView b) =>
        GetIneligibleState(a) == GetIneligibleState(b)
        && a.Registered == b.Registered
        && a.Transport.HasValue == b.Transport.HasValue
        && a.LastBadAt == b.LastBadAt
        && a.RoundTripMs == b.RoundTripMs
        && a.NetworkSegment == b.NetworkSegment
        && a.InProcess == b.InProcess
        && a.Capabilities.AsSpan().SequenceEqual(b.Capabilities.AsSpan())
        && a.Environments.AsSpan().SequenceEqual(b.Environments.AsSpan())
        && a.Sandbox.AsSpan().SequenceEqual(b.Sandbox.AsSpan())
        && a.Tenants.AsSpan().SequenceEqual(b.Tenants.AsSpan());

    private static WorkerState? GetIneligibleState(WorkerView view) =>
        view.State is WorkerState.Offline or WorkerState.Errored or WorkerState.Draining ? view.State : null;
}
