namespace Cavra.Actors.Workers.Channel;

/// <summary>Keep-alive defaults with which each end of a worker's channel detects that the other has disconnected.</summary>
public static class ChannelPingDefaults
{
    /// <summary>How often each end pings the other, unless overridden by <c>CAVRA_WORKERS__PING</c>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
}
