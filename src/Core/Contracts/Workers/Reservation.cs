using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Workers;

/// <summary>What a session tells its worker's grain about its assignment.</summary>
/// <param name="IsRunning">A step runs, or its command is out.</param>
/// <param name="AwaitsPeople">The session waits for a person: it takes no place from others, as far as the worker keeps such sessions.</param>
/// <param name="Frames">What goes down the channel, in order.</param>
/// <param name="HasFiles">While the session waits for a person: steps of it have run there, whose files are gone when it gives the worker up.</param>
[GenerateSerializer, Alias("cavra.assignment-update"), Immutable]
public sealed record AssignmentUpdate(
    SessionId SessionId,
    AssignmentId AssignmentId,
    bool IsRunning,
    bool AwaitsPeople,
    ImmutableArray<SessionFrame> Frames,
    bool HasFiles = false
);

/// <summary>A place asked for.</summary>
/// <param name="Returns">People approved the session's next step for this worker: it may also have a place of those that are kept aside.</param>
[GenerateSerializer, Alias("cavra.reservation"), Immutable]
public sealed record Reservation(SessionId Session, TenantId Tenant, AssignmentId Assignment, string DispatchKey, bool Returns = false);

/// <summary>
/// Whether the place was given; else the rule that refused (<c>full</c>, <c>draining</c>, <c>offline</c>, <c>no_channel</c>, ...).
/// <paramref name="Reservation"/> names the place, to give it back.
/// </summary>
/// <param name="StopsBetweenHosts">The worker offers <see cref="Rollout.StopCapability"/>.</param>
[GenerateSerializer, Alias("cavra.reserve-reply"), Immutable]
public sealed record ReserveReply(
    bool Reserved, TransportChannel Transport, int CurrentLoad, string? Rule, long Reservation = 0, bool StopsBetweenHosts = false);
