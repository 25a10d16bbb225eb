namespace Cavra.Actors.Workers.Channel;

/// <summary>How the two ends of a worker's channel notice that the other is gone.</summary>
public static class ChannelPing
{
    /// <summary>How often each end pings the other, unless <c>CAVRA_WORKERS__PING</c> says otherwise.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
}
