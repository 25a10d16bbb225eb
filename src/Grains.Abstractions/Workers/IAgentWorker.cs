using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Workers;

/// <summary>
/// A registered worker node; the key is its id. Reentrant: it waits for no session, its calls to them are one-way; sessions and dispatchers call it.
/// </summary>
[Alias("cavra.IAgentWorker"), Version(1)]
public interface IAgentWorker : IGrainWithStringKey
{
    /// <summary>Registers, or updates what is registered. Another certificate for the same id is refused (<c>worker_mismatch</c>).</summary>
    [Alias("Register")]
    Task<WorkerReply> Register(AgentRegistration registration);

    /// <summary>A sign of life; answers what the worker must stop.</summary>
    [Alias("Heartbeat")]
    Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat);

    /// <summary>The worker's channel is open; frames go down by the observer. A later channel replaces an earlier one.</summary>
    [Alias("OpenChannel")]
    Task<WorkerReply> OpenChannel(string channelId, IAgentChannel channel, TransportChannel transport);

    /// <summary>
    /// A pong, with the round trip in milliseconds. False when this is not the worker's channel (the grain began anew): the host opens it again.
    /// </summary>
    [Alias("ChannelAlive")]
    Task<bool> ChannelAlive(string channelId, int roundTripMs);

    /// <summary>The channel is gone; failover starts after the grace unless another opens.</summary>
    [Alias("CloseChannel"), OneWay]
    Task CloseChannel(string channelId, string reason);

    /// <summary>Keeps a place for a session until it is released; false, with the reason, when there is no room.</summary>
    [Alias("Reserve")]
    Task<ReserveReply> Reserve(Reservation reservation);

    /// <summary>Gives a place back. Repeats do no harm.</summary>
    [Alias("Release"), OneWay]
    Task Release(AssignmentId assignment);

    /// <summary>
    /// Gives a place back that was reserved and never used; one for which a frame went down stays, and so does one that was reserved again since:
    /// <paramref name="reservation"/> is what <see cref="ReserveReply"/> named.
    /// </summary>
    [Alias("GiveBackReservation"), OneWay]
    Task GiveBack(AssignmentId assignment, long reservation);

    /// <summary>
    /// The session counts on the worker under this assignment: its answer to <see cref="IExecutionSession.PlaceKept"/>. Repeats do no harm.
    /// </summary>
    [Alias("Keep"), OneWay]
    Task Keep(SessionId session, AssignmentId assignment);

    /// <summary>
    /// What an assignment needs of the worker now: sends its frames as <see cref="Deliver"/> does, and notes what its session is doing. False when a
    /// frame could not be sent.
    /// </summary>
    [Alias("Update")]
    Task<bool> Update(AssignmentUpdate update);

    /// <summary>The assignment is over: sends its last frame, if the worker can be reached, and gives the place back. Repeats do no harm.</summary>
    [Alias("End")]
    Task End(CancelFrame last);

    /// <summary>Notes whether the assignment runs a step now (idle, assigned or executing follows).</summary>
    [Alias("MarkRunning"), OneWay]
    Task MarkRunning(AssignmentId assignment, bool running);

    /// <summary>
    /// Notes whether the assignment's session waits for a person: then it takes no place from others, as far as the worker keeps such sessions.
    /// </summary>
    [Alias("MarkWaiting"), OneWay]
    Task MarkWaiting(AssignmentId assignment, bool waiting);

    /// <summary>
    /// Sends a frame down the channel. False when no channel is open: the session sends again when the worker is back. With a frame of an
    /// assignment that the worker did not know (orchestrator restart) the place is kept as by <see cref="Reserve"/>.
    /// </summary>
    [Alias("Deliver")]
    Task<bool> Deliver(SessionFrame frame);

    /// <summary>Whether a heartbeat that came after an instant named an assignment no more: nothing of it runs on the worker.</summary>
    [Alias("HasLetGo"), AlwaysInterleave]
    Task<bool> HasLetGo(AssignmentId assignment, DateTimeOffset since);

    /// <summary>
    /// Whether the worker lets an assignment's command wait until one that runs has ended; null when no heartbeat has come after an instant at which
    /// it surely had the command.
    /// </summary>
    [Alias("LetsWait"), AlwaysInterleave]
    Task<bool?> LetsWait(AssignmentId assignment, DateTimeOffset since);

    /// <summary>Be there: what is held is read from the store, and its deadlines are watched. Repeats do no harm.</summary>
    [Alias("Wake"), OneWay]
    Task Wake();

    /// <summary>The worker as operators see it; null when it never registered.</summary>
    [Alias("View"), AlwaysInterleave]
    Task<WorkerView?> View();

    /// <summary>Finishes what it has, takes nothing new. Twice is a no-op.</summary>
    [Alias("Drain")]
    Task<WorkerReply> Drain(Actor actor, string reason);

    /// <summary>Takes work again.</summary>
    [Alias("Undrain")]
    Task<WorkerReply> Undrain(Actor actor, string reason);

    /// <summary>
    /// Leaves; refused with <c>worker_has_sessions</c> while it holds any that does not only wait for a person. Those that do are its own again when
    /// it is back, unless they went on elsewhere.
    /// </summary>
    [Alias("Unregister")]
    Task<WorkerReply> Unregister();
}

/// <summary>The way down to a worker: held by the host that has its socket, or by the engine inside the host.</summary>
/// <remarks>
/// Released without an alias, so its wire name includes its namespace and assembly. Do not move it or add an alias: servers of the last release would
/// reject every call.
/// </remarks>
public interface IAgentChannel : IGrainObserver
{
    /// <summary>Queues a frame for the wire; never blocks. A full queue closes the channel.</summary>
    Task Send(SessionFrame frame);

    /// <summary>Closes the socket: replaced, unregistered, or shutting down.</summary>
    Task Close(string reason);
}
