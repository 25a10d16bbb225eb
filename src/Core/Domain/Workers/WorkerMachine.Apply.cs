using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Applies events to a worker's status. Any event can be applied in any state; stale events are harmless.</summary>
internal static partial class WorkerMachine
{
    public static WorkerStatus ApplyEvents(WorkerStatus status, ImmutableArray<WorkerEvent> events)
    {
        foreach (var e in events)
            status = ApplyEvent(status, e);
        return status;
    }

    public static WorkerStatus ApplyEvent(WorkerStatus status, WorkerEvent e) =>
        e switch
        {
            WorkerEvent.Registered registered => ApplyRegistered(status, registered),
            WorkerEvent.HeartbeatReceived heartbeat => status with { LastSeenAt = heartbeat.At, LastHeartbeatAt = heartbeat.At },
            WorkerEvent.RegistrationRepeated seen => status with { LastSeenAt = seen.At },
            WorkerEvent.WentOffline offline => status with { IsSilent = true, LastUnhealthyAt = offline.At, GraceEndsAt = null },
            WorkerEvent.CameOnline online => status with { IsSilent = false, LastUnhealthyAt = online.At },
            WorkerEvent.Faulted faulted => status with { IsFaulted = true, LastUnhealthyAt = faulted.At },
            WorkerEvent.FaultEnded ended => status with { IsFaulted = false, LastUnhealthyAt = ended.At },
            WorkerEvent.ChannelOpened opened => status with { Channel = new(opened.ChannelId, opened.Transport, opened.At), GraceEndsAt = null },
            WorkerEvent.PongReceived pong => status.Channel is null
                ? status
                : status with
                {
                    Channel = status.Channel with { LastPongAt = pong.At, RoundTripMs = pong.RoundTripMs },
                },
            WorkerEvent.ChannelLost lost => status with { Channel = null, GraceEndsAt = lost.GraceEndsAt },
            WorkerEvent.LossAnnounced => status with
            {
                IsLossAnnounced = true,
                GraceEndsAt = null,
                Slots = status.Slots.SetItems(status.Slots.Values.Select(p => KeyValuePair.Create(p.Assignment, p with { IsUnconfirmed = true }))),
            },
            WorkerEvent.ReconnectAnnounced => status with { IsLossAnnounced = false },
            WorkerEvent.SlotReserved reserved => status with { Slots = status.Slots.SetItem(reserved.Slot.Assignment, reserved.Slot) },
            WorkerEvent.SlotUsed used => status.Slots.TryGetValue(used.Assignment, out var slot)
                ? status with
                {
                    Slots = status.Slots.SetItem(used.Assignment, slot with { IsUsed = true, IsUnconfirmed = false }),
                }
                : status,
            WorkerEvent.SlotReleased released => ApplySlotReleased(status, released),
            WorkerEvent.RunningChanged changed => ApplyRunningChanged(status, changed),
            WorkerEvent.WaitingChanged changed => ApplyWaitingChanged(status, changed.Assignment, changed.Waiting, changed.HasFiles),
            WorkerEvent.DrainStarted drain => status with { DrainReason = drain.Reason, IsDrainKept = drain.IsKept },
            WorkerEvent.DrainEnded => status with { DrainReason = null, IsDrainKept = false, IsUnregisterPending = false },
            WorkerEvent.UnregisterRequested => status with { IsUnregisterPending = true },
            WorkerEvent.Unregistered => status with
            {
                Registered = false,
                DrainReason = status.IsDrainKept ? status.DrainReason : null,
                IsUnregisterPending = false,
                IsFaulted = false,
                Channel = null,
                GraceEndsAt = null,
                IsLossAnnounced = status.Slots.Count > 0,
            },
            _ => throw new InvalidOperationException($"Unsupported event type: {e.GetType().Name}."),
        };

    private static WorkerStatus ApplyRegistered(WorkerStatus status, WorkerEvent.Registered e) =>
        status with
        {
            Registration = e.Registration,
            OutdatedReason = WorkerFormat.FindMismatch(e.Registration.Labels),
            Registered = true,
            RegisteredAt = status.Registered ? status.RegisteredAt : e.At,
            DrainReason = status is { DrainReason: SelfDrainReason, IsDrainKept: false } ? null : status.DrainReason,
            IsUnregisterPending = status.DrainReason != SelfDrainReason && status.IsUnregisterPending,
            LastUnhealthyAt = status.Registered && (status.IsSilent || status.IsFaulted) ? e.At : status.LastUnhealthyAt,
            IsSilent = false,
            IsFaulted = false,

            // A registration whose write initially got no response is applied late. It must not overwrite a newer sign of life.
            LastSeenAt = e.At > status.LastSeenAt ? e.At : status.LastSeenAt,
        };

    private static WorkerStatus ApplySlotReleased(WorkerStatus status, WorkerEvent.SlotReleased e)
    {
        if (!status.Slots.TryGetValue(e.Assignment, out var slot))
            return status;
        var held = status.Slots.Remove(e.Assignment);
        var isEmpty = held.Count == 0;
        return status with
        {
            Slots = held,
            RunningCount = status.RunningCount - (slot.IsRunning ? 1 : 0),
            WaitingCount = status.WaitingCount - (slot.IsWaiting ? 1 : 0),
            GraceEndsAt = isEmpty ? null : status.GraceEndsAt,
            IsLossAnnounced = !isEmpty && status.IsLossAnnounced,
        };
    }

    private static WorkerStatus ApplyRunningChanged(WorkerStatus status, WorkerEvent.RunningChanged e)
    {
        // A running assignment cannot be waiting, regardless of earlier reports.
        if (e.Running)
            status = ApplyWaitingChanged(status, e.Assignment, waiting: false);
        return status.Slots.TryGetValue(e.Assignment, out var slot) && slot.IsRunning != e.Running
            ? status with
            {
                Slots = status.Slots.SetItem(e.Assignment, slot with { IsRunning = e.Running, IsUsed = true }),
                RunningCount = status.RunningCount + (e.Running ? 1 : -1),
            }
            : status;
    }

    private static WorkerStatus ApplyWaitingChanged(WorkerStatus status, AssignmentId assignment, bool waiting, bool hasFiles = false) =>
        status.Slots.TryGetValue(assignment, out var slot) && slot.IsWaiting != waiting
            ? status with
            {
                Slots = status.Slots.SetItem(assignment, slot with { IsWaiting = waiting, HasFiles = hasFiles }),
                WaitingCount = status.WaitingCount + (waiting ? 1 : -1),
            }
            : status;
}
