using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Checks whether a demo host's SSH server is responding.</summary>
internal static class MachineProbe
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StillLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until the SSH server responds. Returns false if the host exits or the timeout expires.</summary>
    internal static Task<bool> WaitAsync(MachineNetwork network, int host, Func<bool> runs, CancellationToken cancellationToken) =>
        WaitAsync(network, host, runs, StartLimit, cancellationToken);

    /// <summary>
    /// Returns whether a running host still responds. Retries for a while so that a slow host on a busy machine is not killed.
    /// </summary>
    internal static Task<bool> StillAnswersAsync(MachineNetwork network, int host, Func<bool> runs, CancellationToken cancellationToken) =>
        WaitAsync(network, host, runs, StillLimit, cancellationToken);

    private static async Task<bool> WaitAsync(
        MachineNetwork network, int host, Func<bool> runs, TimeSpan limit, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(Tick);
        while (runs() && TimeProvider.System.GetElapsedTime(started) < limit)
        {
            if (await AnswersAsync(network, host, cancellationToken)) return true;
            await timer.WaitForNextTickAsync(cancellationToken);
        }

        return false;
    }

    /// <summary>Connects once and returns whether the server sends an SSH banner.</summary>
    private static async Task<bool> AnswersAsync(MachineNetwork network, int host, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AnswerLimit);
        try
        {
            // Bind to the bridge's address so that, if the bridge is gone, the probe fails locally and sends nothing to another network.
            using var client = new TcpClient(new IPEndPoint(IPAddress.Parse(network.Gateway), 0));
            await client.ConnectAsync(IPAddress.Parse(network.AddressOf(host)), Machine.Port, limit.Token);
            var greeting = new byte[4];
            await client.GetStream().ReadExactlyAsync(greeting, limit.Token);
            return greeting.AsSpan().SequenceEqual("SSH-"u8);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
