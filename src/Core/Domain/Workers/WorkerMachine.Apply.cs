using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Applies events to a worker's status. Any event can be applied in any state; stale events are harmless.</summary>
internal static partial class WorkerMachine
{
    public static WorkerStatus Apply(WorkerStatus status, ImmutableArray<WorkerEvent> events)
    {
        foreach (var e in events)
            status = Apply(status, e);
        return status;
    }

    public static WorkerStatus Apply(WorkerStatus status, WorkerEvent e) =>
        e switch
        {
            WorkerEvent.Registered registered => Registered(status, registered),
            WorkerEvent.HeartbeatTaken taken => status with { SignOfLifeAt = taken.At, LastHeartbeatAt = taken.At },
            WorkerEvent.SeenAgain seen => status with { SignOfLifeAt = seen.At },
            WorkerEvent.WentOffline offline => status with { Silent = true, LastBadAt = offline.At, GraceEndsAt = null },
            WorkerEvent.CameBack back => status with { Silent = false, LastBadAt = back.At },
            WorkerEvent.Faulted faulted => status with { Faulty = true, LastBadAt = faulted.At },
            WorkerEvent.FaultEnded ended => status with { Faulty = false, LastBadAt = ended.At },
            WorkerEvent.ChannelOpened opened => status with { Channel = new(opened.ChannelId, opened.Transport, opened.At), GraceEndsAt = null },
            WorkerEvent.ChannelSeen seen => status.Channel is null
                ? status
                : status with
                {
                    Channel = status.Channel with { AliveAt = seen.At, RoundTripMs = seen.RoundTripMs },
                },
            WorkerEvent.ChannelLost lost => status with { Channel = null, GraceEndsAt = lost.GraceEndsAt },
            WorkerEvent.SessionsLost => status with
            {
                SessionsToldLost = true,
                GraceEndsAt = null,
                Held = status.Held.SetItems(status.Held.Values.Select(p => KeyValuePair.Create(p.Assignment, p with { Doubtful = true }))),
            },
            WorkerEvent.SessionsBack => status with { SessionsToldLost = false },
            WorkerEvent.PlaceTaken taken => status with { Held = status.Held.SetItem(taken.Place.Assignment, taken.Place) },
            WorkerEvent.PlaceUsed used => status.Held.TryGetValue(used.Assignment, out var place)
                ? status with
                {
                    Held = status.Held.SetItem(used.Assignment, place with { Used = true, Doubtful = false }),
                }
                : status,
            WorkerEvent.PlaceReleased released => Released(status, released),
            WorkerEvent.RunningChanged changed => RunningChanged(status, changed),
            WorkerEvent.WaitingChanged changed => WaitingChanged(status, changed.Assignment, changed.Waiting, changed.HasFiles),
            WorkerEvent.DrainStarted drain => status with { DrainReason = drain.Reason },
            WorkerEvent.DrainEnded => status with { DrainReason = null, LeaveAsked = false },
            WorkerEvent.LeaveWasAsked => status with { LeaveAsked = true },
            WorkerEvent.Unregistered => status with
            {
                Registered = false,
                DrainReason = null,
                LeaveAsked = false,
                Faulty = false,
                Channel = null,
                GraceEndsAt = null,
                SessionsToldLost = status.Held.Count > 0,
            },
            _ => throw new InvalidOperationException($"Unsupported event type: {e.GetType().Name}."),
        };

    private static WorkerStatus Registered(WorkerStatus status, WorkerEvent.Registered e) =>
        status with
        {
            Registration = e.Registration,
            Outdated = PlanFormat.ProblemOf(e.Registration),
            Registered = true,
            RegisteredAt = status.Registered ? status.RegisteredAt : e.At,
            DrainReason = status.DrainReason == OwnDrain ? null : status.DrainReason,
            LeaveAsked = status.DrainReason != OwnDrain && status.LeaveAsked,
            LastBadAt = status.Registered && (status.Silent || status.Faulty) ? e.At : status.LastBadAt,
            Silent = false,
            Faulty = false,

            // A registration whose write initially got no response is applied late. It must not overwrite a newer sign of life.
            SignOfLifeAt = e.At > status.SignOfLifeAt ? e.At : status.SignOfLifeAt,
        };

    private static WorkerStatus Released(WorkerStatus status, WorkerEvent.PlaceReleased e)
    {
        if (!status.Held.TryGetValue(e.Assignment, out var place))
            return status;
        var held = status.Held.Remove(e.Assignment);
        var none = held.Count == 0;
        return status with
        {
            Held = held,
            RunningCount = status.RunningCount - (place.Running ? 1 : 0),
            WaitingCount = status.WaitingCount - (place.Waiting ? 1 : 0),
            GraceEndsAt = none ? null : status.GraceEndsAt,
            SessionsToldLost = !none && status.SessionsToldLost,
        };
    }

    private static WorkerStatus RunningChanged(WorkerStatus status, WorkerEvent.RunningChanged e)
    {
        // A running assignment cannot be waiting, regardless of earlier reports.
        if (e.Running)
            status = WaitingChanged(status, e.Assignment, waiting: false);
        return status.Held.TryGetValue(e.Assignment, out var place) && place.Running != e.Running
            ? status with
            {
                Held = status.Held.SetItem(e.Assignment, place with { Running = e.Running, Used = true }),
                RunningCount = status.RunningCount + (e.Running ? 1 : -1),
            }
            : status;
    }

    private static WorkerStatus WaitingChanged(WorkerStatus status, AssignmentId assignment, bool waiting, bool hasFiles = false) =>
        status.Held.TryGetValue(assignment, out var place) && place.Waiting != waiting
            ? status with
            {
                Held = status.Held.SetItem(assignment, place with { Waiting = waiting, HasFiles = hasFiles }),
                WaitingCount = status.WaitingCount + (waiting ? 1 : -1),
            }
            : status;
}
