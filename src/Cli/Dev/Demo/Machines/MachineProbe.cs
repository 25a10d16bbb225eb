using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Asks whether a host's SSH server answers.</summary>
internal static class MachineProbe
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StillLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until the server answers; false when the host ended or the time was not enough.</summary>
    internal static Task<bool> WaitAsync(MachineNetwork network, int host, Func<bool> runs, CancellationToken cancellationToken) =>
        WaitAsync(network, host, runs, StartLimit, cancellationToken);

    /// <summary>Whether a host that runs answers too. On a busy machine that takes a while, and it is not to be ended for that.</summary>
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

    /// <summary>Whether the server sends its greeting now.</summary>
    private static async Task<bool> AnswersAsync(MachineNetwork network, int host, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AnswerLimit);
        try
        {
            // From the bridge's own address: without the bridge this fails here, and nothing is sent to another network.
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
