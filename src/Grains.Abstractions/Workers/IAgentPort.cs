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
    /// <inheritdoc cref="IAgentWorker.RegisterWorkerAsync"/>
    [Alias("Register")]
    Task<WorkerReply> RegisterWorkerAsync(AgentRegistration registration);

    /// <inheritdoc cref="IAgentWorker.RecordHeartbeatAsync"/>
    [Alias("Heartbeat")]
    Task<HeartbeatReply> RecordHeartbeatAsync(AgentHeartbeat heartbeat);

    /// <inheritdoc cref="IAgentWorker.OpenChannelAsync"/>
    [Alias("OpenChannel")]
    Task<WorkerReply> OpenChannelAsync(string channelId, IAgentChannel channel, TransportChannel transport);

    /// <inheritdoc cref="IAgentWorker.RecordChannelPongAsync"/>
    [Alias("ChannelAlive")]
    Task<bool> RecordChannelPongAsync(string channelId, int roundTripMs);

    /// <inheritdoc cref="IAgentWorker.CloseChannelAsync"/>
    [Alias("CloseChannel"), OneWay]
    Task CloseChannelAsync(string channelId, string reason);

    /// <inheritdoc cref="IAgentWorker.GetWorkerViewAsync"/>
    [Alias("View"), AlwaysInterleave]
    Task<WorkerView?> GetWorkerViewAsync();

    /// <inheritdoc cref="IAgentWorker.DrainAsync"/>
    [Alias("Drain")]
    Task<WorkerReply> DrainAsync(Actor actor, string reason);

    /// <inheritdoc cref="IAgentWorker.UnregisterAsync"/>
    [Alias("Unregister")]
    Task<WorkerReply> UnregisterAsync();
}
