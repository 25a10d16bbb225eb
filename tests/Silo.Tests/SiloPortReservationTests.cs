using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Tests;

public sealed class SiloPortReservationTests
{
    [Fact]
    public async Task Reservation_UnconfiguredPorts_AreHeldUntilSiloListens()
    {
        using var ports = new SiloPortReservation(new ClusterSettings { Address = IPAddress.Loopback });

        // If an exclusive bind to a port fails, the OS also does not assign that port to a socket that requests any free port.
        foreach (var port in new[] { ports.SiloPort, ports.GatewayPort })
            Should.Throw<SocketException>(() => BindSocket(port, ProtocolType.Unspecified)).SocketErrorCode.ShouldBe(SocketError.AddressAlreadyInUse);
        using (var silo = BindSocket(ports.SiloPort, ProtocolType.Tcp)) silo.Listen();
        await ports.StartAsync(TestContext.Current.CancellationToken);
        BindSocket(ports.GatewayPort, ProtocolType.Unspecified).Dispose();
    }

    // .NET enables address reuse only for sockets created with the TCP protocol type.
    private static Socket BindSocket(int port, ProtocolType protocol)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
