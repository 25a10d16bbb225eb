using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Checks whether a demo host's SSH server is responding.</summary>
internal static class DemoHostSshProbe
{
    private static readonly TimeSpan StartupTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan LivenessTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan BannerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until the SSH server responds. Returns false if the host exits or the timeout expires.</summary>
    internal static Task<bool> WaitUntilReadyAsync(
        DemoHostNetwork network, int hostNumber, Func<bool> isRunning, CancellationToken cancellationToken) =>
        PollForBannerAsync(network, hostNumber, isRunning, StartupTimeout, cancellationToken);

    /// <summary>
    /// Returns whether a running host still responds. Retries for a while so that a slow host on a busy machine is not killed.
    /// </summary>
    internal static Task<bool> IsResponsiveAsync(
        DemoHostNetwork network, int hostNumber, Func<bool> isRunning, CancellationToken cancellationToken) =>
        PollForBannerAsync(network, hostNumber, isRunning, LivenessTimeout, cancellationToken);

    private static async Task<bool> PollForBannerAsync(
        DemoHostNetwork network, int hostNumber, Func<bool> isRunning, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(PollInterval);
        while (isRunning() && TimeProvider.System.GetElapsedTime(started) < timeout)
        {
            if (await TryReadBannerAsync(network, hostNumber, cancellationToken)) return true;
            await timer.WaitForNextTickAsync(cancellationToken);
        }

        return false;
    }

    /// <summary>Connects once and returns whether the server sends an SSH banner.</summary>
    private static async Task<bool> TryReadBannerAsync(DemoHostNetwork network, int hostNumber, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(BannerTimeout);
        try
        {
            // Bind to the bridge's address so that, if the bridge is gone, the probe fails locally and sends nothing to another network.
            using var client = new TcpClient(new IPEndPoint(IPAddress.Parse(network.Gateway), 0));
            await client.ConnectAsync(IPAddress.Parse(network.GetHostAddress(hostNumber)), RunningDemoHost.SshPort, timeout.Token);
            var greeting = new byte[4];
            await client.GetStream().ReadExactlyAsync(greeting, timeout.Token);
            return greeting.AsSpan().SequenceEqual("SSH-"u8);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
