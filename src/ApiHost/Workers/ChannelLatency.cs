using System.Buffers.Binary;
using System.Net.Sockets;
using Cavra.Actors.Application.Workers;
using Microsoft.AspNetCore.Connections.Features;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Tells the worker's grain the channel's round trip, once a ping interval. The kernel measures it for the connection (TCP_INFO); a silent peer, one
/// that has sent nothing, not even a pong, is not reported as alive.
/// </summary>
internal sealed class ChannelLatency(HttpContext context, AgentLink link, TimeSpan interval, TimeProvider time)
{
    private const int TcpInfoOption = 11;
    private const int LastDataReceivedOffset = 52;
    private const int RoundTripOffset = 68;
    private const int InfoBytes = 72;

    /// <summary>Reports until the channel closes.</summary>
    public async Task Run(CancellationToken closed)
    {
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket) return;
        using var tick = new PeriodicTimer(interval, time);
        try
        {
            do
            {
                if (Measure(socket) is { } milliseconds) await link.ReportAliveAsync(milliseconds);
            }
            while (await tick.WaitForNextTickAsync(closed));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The channel has ended, and its close reports why.
        }
    }

    /// <summary>The round trip of a request's connection, in milliseconds; 0 when it is not known.</summary>
    public static int RoundTrip(HttpContext context) =>
        context.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket && Ask(socket) is { } known ? known.Milliseconds : 0;

    private int? Measure(Socket socket) => Ask(socket) is { } known && known.Silent <= interval * 1.5 ? known.Milliseconds : null;

    private static (TimeSpan Silent, int Milliseconds)? Ask(Socket socket)
    {
        Span<byte> info = stackalloc byte[InfoBytes];
        if (socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfoOption, info) < InfoBytes) return null;
        var silent = TimeSpan.FromMilliseconds(BinaryPrimitives.ReadUInt32LittleEndian(info[LastDataReceivedOffset..]));
        return (silent, (int)(BinaryPrimitives.ReadUInt32LittleEndian(info[RoundTripOffset..]) / 1000));
    }
}
