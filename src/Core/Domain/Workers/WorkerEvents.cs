using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>An event produced by the worker state machine.</summary>
internal abstract record WorkerEvent
{
    /// <summary>Whether the event results from an explicit request and must be saved before it is applied and acknowledged.</summary>
    public virtual bool RequiresSaveBeforeApply => false;

    /// <summary>Whether the event is saved. Observed events are applied immediately and saved as soon as possible.</summary>
    public virtual bool IsPersisted => RequiresSaveBeforeApply;

    public sealed record Registered(AgentRegistration Registration, DateTimeOffset At) : WorkerEvent
    {
        public override bool RequiresSaveBeforeApply => true;
    }

    public sealed record HeartbeatReceived(DateTimeOffset At) : WorkerEvent;

    /// <summary>The worker registered again with unchanged settings, which only proves that it is alive.</summary>
    public sealed record RegistrationRepeated(DateTimeOffset At) : WorkerEvent;

    public sealed record WentOffline(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsPersisted => true;
    }

    public sealed record CameOnline(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsPersisted => true;
    }

    public sealed record Faulted(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsPersisted => true;
    }

    public sealed record FaultEnded(DateTimeOffset At) : WorkerEvent
    {
        public override bool IsPersisted => true;
    }

    public sealed record ChannelOpened(string ChannelId, TransportChannel Transport, DateTimeOffset At) : WorkerEvent;

    public sealed record PongReceived(int RoundTripMs, DateTimeOffset At) : WorkerEvent;

    /// <summary>The channel was lost. If the worker holds sessions, the failover grace period starts.</summary>
    public sealed record ChannelLost(DateTimeOffset? GraceEndsAt) : WorkerEvent;

    /// <summary>The worker's sessions must be notified that the worker is lost.</summary>
    public sealed record LossAnnounced : WorkerEvent;

    /// <summary>
    /// The worker's sessions must be notified that the worker is connected, so that they resend frames that it may have missed.
    /// </summary>
    public sealed record ReconnectAnnounced : WorkerEvent;

    public sealed record SlotReserved(SlotReservation Slot) : WorkerEvent;

    public sealed record SlotUsed(AssignmentId Assignment) : WorkerEvent;

    public sealed record SlotReleased(AssignmentId Assignment) : WorkerEvent;

    public sealed record RunningChanged(AssignmentId Assignment, bool Running) : WorkerEvent;

    public sealed record WaitingChanged(AssignmentId Assignment, bool Waiting, bool HasFiles = false) : WorkerEvent;

    public sealed record DrainStarted(string Reason, bool IsKept = false) : WorkerEvent
    {
        public override bool RequiresSaveBeforeApply => true;
    }

    public sealed record DrainEnded : WorkerEvent
    {
        public override bool RequiresSaveBeforeApply => true;
    }

    public sealed record UnregisterRequested : WorkerEvent;

    public sealed record Unregistered(DateTimeOffset At) : WorkerEvent
    {
        public override bool RequiresSaveBeforeApply => true;
    }
}
