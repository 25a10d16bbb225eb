using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Intervals and timeouts for worker liveness, all measured on the server's clock.</summary>
public sealed record WorkerTimingOptions
{
    /// <summary>The heartbeat interval that workers are told to use. The default is 15 seconds.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The time without a heartbeat after which a worker is offline. The default is 45 seconds.</summary>
    public TimeSpan OfflineTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>How often the server pings a worker's socket.</summary>
    public TimeSpan PingInterval { get; init; } = ChannelPingDefaults.Interval;

    /// <summary>How long a lost channel has to reconnect before its sessions fail over. The default is 5 seconds.</summary>
    public TimeSpan FailoverGrace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time after which an unused slot reservation is released. The default is 30 seconds.</summary>
    public TimeSpan ReservationTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How often a session is asked to confirm that it still needs its slot. The default is 60 seconds, doubled while the worker also
    /// reports the session.
    /// </summary>
    public TimeSpan SlotCheckInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The time without a pong after which a channel is lost, even if its server reports nothing because it has died. Four intervals give
    /// the third missed ping time to be answered. Together with the grace period, this stays below the 30-second failover target.
    /// </summary>
    public TimeSpan ChannelTimeout => PingInterval * 4;
}
