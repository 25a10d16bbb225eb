using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Workers;

/// <summary>
/// The grain of a registered worker, keyed by worker ID. Sessions and dispatchers call it. It is reentrant and never waits for a session:
/// its calls to sessions are one-way.
/// </summary>
[Alias("cavra.IAgentWorker"), Version(2)]
public interface IAgentWorker : IGrainWithStringKey
{
    /// <summary>
    /// Registers the worker or updates its registration. A different certificate for the same ID is refused with <c>worker_mismatch</c>.
    /// </summary>
    [Alias("Register")]
    Task<WorkerReply> RegisterWorkerAsync(AgentRegistration registration);

    /// <summary>Records a heartbeat and returns the assignments that the worker must stop.</summary>
    [Alias("Heartbeat")]
    Task<HeartbeatReply> RecordHeartbeatAsync(AgentHeartbeat heartbeat);

    /// <summary>Attaches the observer that sends frames to the worker. Replaces any earlier channel.</summary>
    [Alias("OpenChannel")]
    Task<WorkerReply> OpenChannelAsync(string channelId, IAgentChannel channel, TransportChannel transport);

    /// <summary>
    /// Records a pong and its round-trip time in milliseconds. Returns false if the grain does not know the channel, as after a
    /// reactivation; the server then reopens the channel.
    /// </summary>
    [Alias("ChannelAlive")]
    Task<bool> RecordChannelPongAsync(string channelId, int roundTripMs);

    /// <summary>Reports that the channel has closed. Failover starts after the grace period unless another channel opens.</summary>
    [Alias("CloseChannel"), OneWay]
    Task CloseChannelAsync(string channelId, string reason);

    /// <summary>Reserves a slot for a session until it is released. If the worker is full, the reply gives the reason.</summary>
    [Alias("Reserve")]
    Task<ReserveReply> ReserveSlotAsync(Reservation reservation);

    /// <summary>Releases the assignment's slot. Idempotent.</summary>
    [Alias("Release"), OneWay]
    Task ReleaseSlotAsync(AssignmentId assignment);

    /// <summary>
    /// Releases a slot that was reserved but never used. Does nothing if a frame has been sent for the assignment or the slot has been
    /// reserved again.
    /// </summary>
    /// <param name="reservation">The reservation number from <see cref="ReserveReply"/>.</param>
    [Alias("GiveBackReservation"), OneWay]
    Task CancelReservationAsync(AssignmentId assignment, long reservation);

    /// <summary>
    /// Confirms that the session still needs this assignment. The session calls this in response to
    /// <see cref="IExecutionSession.ReconcileWorkerSlotAsync"/>. Idempotent.
    /// </summary>
    [Alias("Keep"), OneWay]
    Task ConfirmAssignmentAsync(SessionId session, AssignmentId assignment);

    /// <summary>
    /// Sends the update's frames and records the session's activity. Returns false if no channel is open; the session resends when the worker
    /// reconnects. If the assignment is unknown, as after a server restart, a slot is reserved as by <see cref="ReserveSlotAsync"/>.
    /// </summary>
    [Alias("Update")]
    Task<bool> UpdateAssignmentAsync(AssignmentUpdate update);

    /// <summary>Sends the assignment's final frame if the worker is reachable, and releases the slot. Idempotent.</summary>
    [Alias("End")]
    Task EndAssignmentAsync(CancelFrame finalFrame);

    /// <summary>
    /// Returns true if a heartbeat received after <paramref name="since"/> no longer lists the assignment, which means that none of its
    /// commands runs on the worker.
    /// </summary>
    [Alias("HasLetGo"), AlwaysInterleave]
    Task<bool> HasReleasedAssignmentAsync(AssignmentId assignment, DateTimeOffset since);

    /// <summary>
    /// Returns whether the worker has queued the assignment's command behind a running command, or null if no heartbeat has arrived after
    /// <paramref name="since"/>.
    /// </summary>
    /// <param name="since">A time by which the worker must have received the command.</param>
    [Alias("LetsWait"), AlwaysInterleave]
    Task<bool?> IsCommandQueuedAsync(AssignmentId assignment, DateTimeOffset since);

    /// <summary>Activates the grain, which loads its assignments from storage and monitors their deadlines. Idempotent.</summary>
    [Alias("Wake"), OneWay]
    Task EnsureActivatedAsync();

    /// <summary>Returns the worker's status as shown to operators, or null if it never registered.</summary>
    [Alias("View"), AlwaysInterleave]
    Task<WorkerView?> GetWorkerViewAsync();

    /// <summary>Stops assigning new sessions to the worker; existing sessions continue. Idempotent.</summary>
    [Alias("Drain")]
    Task<WorkerReply> DrainAsync(Actor actor, string reason);

    /// <summary>Drains the worker until an admin undrains or removes it, even if it restarts.</summary>
    [Alias("KeepDrained")]
    Task<WorkerReply> KeepDrainedAsync(Actor actor, string reason);

    /// <summary>Resumes assigning sessions to a draining worker.</summary>
    [Alias("Undrain")]
    Task<WorkerReply> StopDrainingAsync(Actor actor, string reason);

    /// <summary>
    /// Unregisters the worker. Refused with <c>worker_has_sessions</c> unless all of its sessions are waiting for a person. The worker gets
    /// those sessions back when it returns, unless they have moved to another worker.
    /// </summary>
    [Alias("Unregister")]
    Task<WorkerReply> UnregisterAsync();

    /// <summary>Removes the worker for an operator and retires its keys. Refused with <c>worker_has_sessions</c> while it holds sessions.</summary>
    [Alias("Remove")]
    Task<WorkerReply> RemoveWorkerAsync(Actor actor, string reason);
}

/// <summary>Sends frames to a worker. Implemented by the server that holds the worker's socket, or by the server's built-in engine.</summary>
/// <remarks>
/// This interface was released without an alias, so its wire name includes its namespace and assembly. Do not move it or add an alias:
/// a worker that runs a step during an upgrade would reject every call.
/// </remarks>
public interface IAgentChannel : IGrainObserver
{
    /// <summary>Queues a frame for sending without blocking. The channel closes if the queue is full.</summary>
    Task Send(SessionFrame frame);

    /// <summary>Closes the socket because the channel was replaced, the worker was unregistered, or the server is shutting down.</summary>
    Task Close(string reason);
}
