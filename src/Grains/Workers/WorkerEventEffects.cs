using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Maps worker events to messages for the channel, sessions and dispatchers. No message is awaited.</summary>
internal sealed class WorkerEventEffects(
    WorkerGrainServices services, WorkerConnection connection, WorkerReservationVerifier verifier, WaitingDispatcherNotifier dispatchers,
    WorkerSlotReclaimer reclaimer)
{
    /// <summary>Performs the side effects of one event. Returns true if the directory must be updated.</summary>
    public bool HandleEvent(WorkerEvent e, WorkerStatus status, SlotReservation? released)
    {
        switch (e)
        {
            case WorkerEvent.SlotReleased when released?.DispatchKey is { } key:
                dispatchers.NotifySlotReleased(key, status);
                return false;
            case WorkerEvent.LossAnnounced:
                services.Logger.LogSessionsLost(services.Id, status.Slots.Count);
                connection.NotifyAllSessions(status, lost: true);
                return false;
            case WorkerEvent.ReconnectAnnounced:
                connection.NotifyAllSessions(status, lost: false);
                verifier.Verify(status);
                return false;
            case WorkerEvent.ChannelLost:
                connection.CloseInBackground(ChannelCloseReasons.Lost);
                return true;
            case WorkerEvent.Unregistered:
                connection.CloseInBackground(ChannelCloseReasons.Unregistered);
                // The sessions were normally notified already, unless the worker briefly reconnected while unregistering.
                connection.NotifyAllSessions(status, lost: true);
                return true;
            case WorkerEvent.WentOffline:
                services.Logger.LogWorkerOffline(services.Id, status.Slots.Count);
                return true;
            case WorkerEvent.SlotReserved
            or WorkerEvent.SlotUsed
            or WorkerEvent.SlotReleased
            or WorkerEvent.RunningChanged
            or WorkerEvent.WaitingChanged:
            case WorkerEvent.HeartbeatReceived or WorkerEvent.RegistrationRepeated or WorkerEvent.PongReceived or WorkerEvent.UnregisterRequested:
                return false;
            default:
                return true;
        }
    }

    /// <summary>Tells waiting dispatchers that the worker is available, or else tries to free a slot for them.</summary>
    public void ServeWaitingDispatchers(WorkerStatus status)
    {
        if (!dispatchers.HasWaiting) return;
        if (WorkerMachine.GetUnavailableReason(status) is null) dispatchers.NotifyWaiting(status);
        else reclaimer.ReclaimIdleSlot(status);
    }
}
