using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Slot reclamation. A session that is waiting for a person needs no worker, so it is asked to release its slot when other work needs it.
/// </summary>
internal sealed partial class AgentWorkerGrain
{
    /// <summary>If a session has not released its slot within this time, the next session is asked.</summary>
    private static readonly TimeSpan SlotReclaimTimeout = TimeSpan.FromSeconds(5);

    private (AssignmentId Assignment, DateTimeOffset At) _lastReclaim;

    /// <summary>
    /// Asks one session that is waiting for a person to release its slot, after a request was refused because the worker is full. Only one
    /// is asked at a time, so that no session loses its files unnecessarily.
    /// </summary>
    private void ReclaimIdleSlot()
    {
        var now = time.GetUtcNow();
        if (_status.Slots.GetValueOrDefault(_lastReclaim.Assignment) is { IsWaiting: true } && now < _lastReclaim.At + SlotReclaimTimeout) return;
        if (WorkerMachine.GetUnavailableReason(_status) is not { Rule: "full" }) return;
        var spare = WorkerMachine.GetReclaimableSlots(_status).ToArray();
        if (spare.Length == 0) return;
        var lastIndex = Array.FindIndex(spare, p => p.Assignment == _lastReclaim.Assignment);
        var next = spare[(lastIndex + 1) % spare.Length];
        _lastReclaim = (next.Assignment, now);
        RequestSlotRelease([next]);
    }

    private void RequestSlotRelease(IEnumerable<SlotReservation> reservations)
    {
        foreach (var reservation in reservations)
            _ = AwaitAndLogFailureAsync(
                GrainFactory.GetGrain<IExecutionSession>(reservation.Session.Value).RequestSlotReleaseAsync(_id, reservation.Assignment));
    }

    /// <summary>
    /// Asks a stopping worker's sessions to release it, provided that all of them are waiting for a person. Returns the assignments that
    /// were released.
    /// </summary>
    private async Task<ImmutableHashSet<AssignmentId>> ReleaseSessionsForShutdownAsync()
    {
        if (_status.Registration is not { CanResumeSessions: true } || _status.Slots.Values.Any(p => !p.IsWaiting)) return [];
        var released = await Task.WhenAll(_status.Slots.Values.OrderBy(p => p.Session.Value).Select(RequestShutdownReleaseAsync));
        return [.. released.OfType<AssignmentId>()];
    }

    private async Task<AssignmentId?> RequestShutdownReleaseAsync(SlotReservation reservation)
    {
        try
        {
            return await GrainFactory.GetGrain<IExecutionSession>(reservation.Session.Value).TryAllowWorkerShutdownAsync(_id, reservation.Assignment)
                ? reservation.Assignment
                : null;
        }
        catch (Exception e)
        {
            // This also happens when a silo of the previous release does not know the method. The worker then waits for the session, as it
            // did in that release.
            LogNotifyFailed(e, _id);
            return null;
        }
    }
}
