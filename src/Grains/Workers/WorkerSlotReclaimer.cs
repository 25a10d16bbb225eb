using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Grains.Workers;

/// <summary>A session that is waiting for a person needs no worker, so this class asks it to release its slot when other work needs it.</summary>
internal sealed class WorkerSlotReclaimer(WorkerGrainServices services)
{
    /// <summary>If a session has not released its slot within this time, the next session is asked.</summary>
    private static readonly TimeSpan SlotReclaimTimeout = TimeSpan.FromSeconds(5);

    private (AssignmentId Assignment, DateTimeOffset At) _lastReclaim;

    /// <summary>
    /// Asks one session that is waiting for a person to release its slot, after a request was refused because the worker is full. Only one
    /// is asked at a time, so that no session loses its files unnecessarily.
    /// </summary>
    public void ReclaimIdleSlot(WorkerStatus status)
    {
        var now = services.Now;
        if (status.Slots.GetValueOrDefault(_lastReclaim.Assignment) is { IsWaiting: true } && now < _lastReclaim.At + SlotReclaimTimeout) return;
        if (WorkerMachine.GetUnavailableReason(status) is not { Rule: "full" }) return;
        var spare = WorkerMachine.GetReclaimableSlots(status).ToArray();
        if (spare.Length == 0) return;
        var lastIndex = Array.FindIndex(spare, p => p.Assignment == _lastReclaim.Assignment);
        var next = spare[(lastIndex + 1) % spare.Length];
        _lastReclaim = (next.Assignment, now);
        RequestSlotRelease([next]);
    }

    public void RequestSlotRelease(IEnumerable<SlotReservation> reservations)
    {
        foreach (var reservation in reservations)
            services.ObserveInBackground(services.GetSession(reservation.Session).RequestSlotReleaseAsync(services.Id, reservation.Assignment));
    }

    /// <summary>
    /// Asks a stopping worker's sessions to release it, provided that all of them are waiting for a person. Returns the assignments that
    /// were released.
    /// </summary>
    public async Task<ImmutableHashSet<AssignmentId>> ReleaseSessionsForShutdownAsync(WorkerStatus status)
    {
        if (status.Registration is not { CanResumeSessions: true } || status.Slots.Values.Any(p => !p.IsWaiting)) return [];
        var released = await Task.WhenAll(status.Slots.Values.OrderBy(p => p.Session.Value).Select(RequestShutdownReleaseAsync));
        return [.. released.OfType<AssignmentId>()];
    }

    private async Task<AssignmentId?> RequestShutdownReleaseAsync(SlotReservation reservation)
    {
        try
        {
            return await services.GetSession(reservation.Session).TryAllowWorkerShutdownAsync(services.Id, reservation.Assignment)
                ? reservation.Assignment
                : null;
        }
        catch (Exception e)
        {
            services.Logger.LogNotifyFailed(e, services.Id);
            return null;
        }
    }
}
