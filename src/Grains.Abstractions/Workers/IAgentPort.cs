using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Workers;

/// <summary>
/// The worker grain methods that a worker machine is allowed to call. The grain key is the ID in the worker's certificate. Review new
/// methods for security: every worker, even a compromised one, can call them (docs/adr/0013-workers-as-grain-clients.md).
/// </summary>
[Alias("cavra.IAgentPort"), Version(1)]
public interface IAgentPort : IGrainWithStringKey
{
    /// <inheritdoc cref="IAgentWorker.Register"/>
    [Alias("Register")]
    Task<WorkerReply> Register(AgentRegistration registration);

    /// <inheritdoc cref="IAgentWorker.Heartbeat"/>
    [Alias("Heartbeat")]
    Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat);

    /// <inheritdoc cref="IAgentWorker.OpenChannel"/>
    [Alias("OpenChannel")]
    Task<WorkerReply> OpenChannel(string channelId, IAgentChannel channel, TransportChannel transport);

    /// <inheritdoc cref="IAgentWorker.ChannelAlive"/>
    [Alias("ChannelAlive")]
    Task<bool> ChannelAlive(string channelId, int roundTripMs);

    /// <inheritdoc cref="IAgentWorker.CloseChannel"/>
    [Alias("CloseChannel"), OneWay]
    Task CloseChannel(string channelId, string reason);

    /// <inheritdoc cref="IAgentWorker.View"/>
    [Alias("View"), AlwaysInterleave]
    Task<WorkerView?> View();

    /// <inheritdoc cref="IAgentWorker.Drain"/>
    [Alias("Drain")]
    Task<WorkerReply> Drain(Actor actor, string reason);

    /// <inheritdoc cref="IAgentWorker.Unregister"/>
    [Alias("Unregister")]
    Task<WorkerReply> Unregister();
}
