using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Workers;

/// <summary>An update that a run sends to its worker's grain about its assignment.</summary>
/// <param name="IsRunning">Whether a step is running or its command has been sent.</param>
/// <param name="AwaitsPeople">
/// Whether the run is waiting for a person. Such a run does not occupy a slot if the worker can hold waiting runs separately.
/// </param>
/// <param name="Frames">The frames to send over the worker channel, in order.</param>
/// <param name="HasFiles">
/// For a waiting run, whether earlier steps ran on this worker. Their files are lost if the run releases the worker.
/// </param>
[GenerateSerializer, Alias("cavra.assignment-update"), Immutable]
public sealed record AssignmentUpdate(
    SessionId SessionId,
    AssignmentId AssignmentId,
    bool IsRunning,
    bool AwaitsPeople,
    ImmutableArray<SessionFrame> Frames,
    bool HasFiles = false
);

/// <summary>A request to reserve a slot on a worker.</summary>
/// <param name="Returns">
/// Whether the run's next step was approved for this worker, which also lets the run use a slot set aside for waiting runs.
/// </param>
[GenerateSerializer, Alias("cavra.reservation"), Immutable]
public sealed record Reservation(SessionId Session, TenantId Tenant, AssignmentId Assignment, string DispatchKey, bool Returns = false);

/// <summary>
/// The result of reserving a worker slot. On failure, the rule gives the reason, such as <c>full</c>, <c>draining</c>, <c>offline</c> or
/// <c>no_channel</c>. <paramref name="Reservation"/> identifies the slot so that it can be released.
/// </summary>
/// <param name="StopsBetweenHosts">Whether the worker has <see cref="Rollout.StopCapability"/>.</param>
[GenerateSerializer, Alias("cavra.reserve-reply"), Immutable]
public sealed record ReserveReply(
    bool Reserved, TransportChannel Transport, int CurrentLoad, string? Rule, long Reservation = 0, bool StopsBetweenHosts = false,
    string? Release = null, bool CanEstimate = false);
