using System.Buffers.Binary;
using System.Net.Sockets;
using Cavra.Actors.Application.Workers;
using Microsoft.AspNetCore.Connections.Features;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Reports a channel's round-trip time to the worker's grain once per ping interval. The kernel measures the time (<c>TCP_INFO</c>). A peer
/// that has sent no data, not even a pong, is not reported as alive.
/// </summary>
internal sealed class ChannelLatencyReporter(HttpContext context, WorkerChannelLink link, TimeSpan interval, TimeProvider time)
{
    private const int TcpInfoOption = 11;
    private const int LastDataReceivedOffset = 52;
    private const int RoundTripOffset = 68;
    private const int InfoBytes = 72;

    /// <summary>Reports the round-trip time periodically until the channel closes.</summary>
    public async Task RunAsync(CancellationToken channelClosed)
    {
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket)
            return;
        using var timer = new PeriodicTimer(interval, time);
        try
        {
            do
            {
                if (MeasureRoundTripIfAlive(socket) is { } milliseconds) await link.ReportAliveAsync(milliseconds);
            }
            while (await timer.WaitForNextTickAsync(channelClosed));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The channel has ended. The reason is reported when the channel is closed.
        }
    }

    /// <summary>Returns the round-trip time of the request's connection in milliseconds, or 0 if it is unknown.</summary>
    public static int GetRoundTripMilliseconds(HttpContext context) =>
        context.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket && ReadTcpInfo(socket) is { } info ? info.Milliseconds : 0;

    private int? MeasureRoundTripIfAlive(Socket socket) =>
        ReadTcpInfo(socket) is { } info && info.Silent <= interval * 1.5 ? info.Milliseconds : null;

    private static (TimeSpan Silent, int Milliseconds)? ReadTcpInfo(Socket socket)
    {
        Span<byte> info = stackalloc byte[InfoBytes];
        if (socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfoOption, info) < InfoBytes) return null;
        var idleTime = TimeSpan.FromMilliseconds(BinaryPrimitives.ReadUInt32LittleEndian(info[LastDataReceivedOffset..]));
        return (idleTime, (int)(BinaryPrimitives.ReadUInt32LittleEndian(info[RoundTripOffset..]) / 1000));
    }
}
