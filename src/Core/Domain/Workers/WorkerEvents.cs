using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>An event produced by the worker state machine.</summary>
internal abstract record WorkerEvent
{
    /// <summary>Whether the event results from an explicit request and must be saved before it is applied and acknowledged.</summary>
    public virtual bool IsDecision => false;

    /// <summary>Whether the event is saved. Observed events are applied immediately and saved as soon as possible.</summary>
    public virtual bool IsStored => IsDecision;

    public sealed record Registered(AgentRegistration Registration, DateTimeOffset At) : WorkerEvent
    {
        public override bool IsDecision => true;
    }

    public sealed record HeartbeatTaken(DateTimeOffset At) : WorkerEvent;

    /// <summary>The worker registered again with unchanged settings, which only proves that it is alive.</summary>
    public sealed record SeenAgain(DateTimeOffset At) : WorkerEvent;

    public sealed record WentOffline(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsStored => true;
    }

    public sealed record CameBack(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsStored => true;
    }

    public sealed record Faulted(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsStored => true;
    }

    public sealed record FaultEnded(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsStored => true;
    }

    public sealed record ChannelOpened(string ChannelId, TransportChannel Transport, DateTimeOffset At) : WorkerEvent;

    public sealed record ChannelSeen(int RoundTripMs, DateTimeOffset At) : WorkerEvent;

    /// <summary>The channel was lost. If the worker holds sessions, the failover grace period starts.</summary>
    public sealed record ChannelLost(DateTimeOffset? GraceEndsAt) : WorkerEvent;

    /// <summary>The worker's sessions must be notified that the worker is lost.</summary>
    public sealed record SessionsLost : WorkerEvent;

    /// <summary>
    /// The worker's sessions must be notified that the worker is connected, so that they resend frames that it may have missed.
    /// </summary>
    public sealed record SessionsBack : WorkerEvent;

    public sealed record PlaceTaken(SlotReservation Place) : WorkerEvent;

    public sealed record PlaceUsed(AssignmentId Assignment) : WorkerEvent;

    public sealed record PlaceReleased(AssignmentId Assignment) : WorkerEvent;

    public sealed record RunningChanged(AssignmentId Assignment, bool Running) : WorkerEvent;

    public sealed record WaitingChanged(AssignmentId Assignment, bool Waiting, bool HasFiles = false) : WorkerEvent;

    public sealed record DrainStarted(string Reason) : WorkerEvent
    {
        public override bool IsDecision => true;
    }

    public sealed record DrainEnded : WorkerEvent
    {
        public override bool IsDecision => true;
    }

    public sealed record LeaveWasAsked : WorkerEvent;

    public sealed record Unregistered(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsDecision => true;
    }
}
