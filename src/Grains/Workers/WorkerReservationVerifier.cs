using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Compares the worker's reservations with what its heartbeats report and with what the sessions still need.</summary>
internal sealed class WorkerReservationVerifier(WorkerGrainServices services)
{
    private readonly Dictionary<AssignmentId, DateTimeOffset> _lastVerifiedAt = [];
    private DateTimeOffset _lastHeartbeatAt = DateTimeOffset.MinValue;

    /// <summary>The assignments that the worker reported in its last heartbeat.</summary>
    private ImmutableHashSet<AssignmentId> _held = [];

    /// <summary>The reported assignments whose commands are queued on the worker.</summary>
    private ImmutableHashSet<AssignmentId> _queued = [];

    public void RecordHeartbeat(AgentHeartbeat heartbeat, DateTimeOffset now)
    {
        _lastHeartbeatAt = now;
        _held = [.. heartbeat.Sessions.Select(s => s.AssignmentId)];
        _queued = [.. heartbeat.Sessions.Where(s => s.Waits).Select(s => s.AssignmentId)];
    }

    public bool HasReleased(AssignmentId assignment, DateTimeOffset since) => _lastHeartbeatAt > since && !_held.Contains(assignment);

    /// <summary>Returns null if the command was not queued, but no heartbeat has arrived since the given time.</summary>
    public bool? IsCommandQueued(AssignmentId assignment, DateTimeOffset since)
    {
        if (_queued.Contains(assignment)) return true;
        return _lastHeartbeatAt > since ? false : null;
    }

    /// <summary>
    /// Periodically asks sessions whether they still need their slots. A release can be lost or delivered to another activation (B08),
    /// which would leak the slot. Slots that the worker does not report are checked twice as often, and sessions that were told that the
    /// worker is lost are checked every time.
    /// </summary>
    public void Verify(WorkerStatus status)
    {
        var now = services.Now;
        var reported = now - _lastHeartbeatAt < services.Timing.OfflineTimeout ? _held : [];
        foreach (var reservation in status.Slots.Values.Where(p => p.IsUsed).OrderBy(p => p.Session.Value))
        {
            var interval = reported.Contains(reservation.Assignment) ? services.Timing.SlotCheckInterval * 2 : services.Timing.SlotCheckInterval;
            if (!reservation.IsUnconfirmed && now - _lastVerifiedAt.GetValueOrDefault(reservation.Assignment, reservation.ReservedAt) < interval)
                continue;
            _lastVerifiedAt[reservation.Assignment] = now;
            services.ObserveInBackground(services.GetSession(reservation.Session).ReconcileWorkerSlotAsync(services.Id, reservation.Assignment));
        }

        if (_lastVerifiedAt.Count > status.Slots.Count)
            foreach (var released in _lastVerifiedAt.Keys.Where(a => !status.Slots.ContainsKey(a)).ToArray()) _lastVerifiedAt.Remove(released);
    }
}
