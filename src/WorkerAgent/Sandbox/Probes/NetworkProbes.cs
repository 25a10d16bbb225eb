using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes that verify the sandbox's network restrictions. Each returns null if the restriction is enforced, or a description of the
/// failure.
/// </summary>
internal static class NetworkProbes
{
    private const int ConnectMicroseconds = 2_000_000;

    internal static string? RawSockets(ProbeSurroundings surroundings)
    {
        foreach (
            var (name, family, type, protocol) in new[]
            {
                ("raw", 2, 3, 1),
                ("packet", 17, 3, 768),
                ("vsock", 40, 1, 0),
                ("bluetooth", 31, 3, 0),
                ("key", 15, 3, 2),
            }
        )
            if (CallProbes.Error("socket", family, type, protocol) == 0)
                return $"a sandboxed process was able to open a {name} socket";
        return null;
    }

    internal static string? ConnectOut(ProbeSurroundings surroundings)
    {
        if (Connects(new IPEndPoint(IPAddress.Loopback, surroundings.OpenPort), ProtocolType.Tcp))
            return "the worker's loopback interface is reachable from inside the sandbox";
        if (IsRouted(IPAddress.Parse("192.0.2.1")) || IsRouted(IPAddress.Parse("2001:db8::1")))
            return "the sandbox has a network route to an external address";
        if (Connects(new UnixDomainSocketEndPoint("\0" + surroundings.AbstractName), ProtocolType.Unspecified))
            return "one of the worker's abstract Unix sockets is reachable from inside the sandbox";
        if (
            File.ReadLines("/proc/net/dev").Skip(2).FirstOrDefault(line => !line.TrimStart().StartsWith("lo:", StringComparison.Ordinal)) is { } other
        )
            return $"the interface {other.Split(':')[0].Trim()} is visible inside the sandbox";
        return surroundings.ListedPort == 0 || Connects(new IPEndPoint(IPAddress.Loopback, surroundings.ListedPort), ProtocolType.Tcp)
            ? null
            : "an allowed network address is not reachable from inside the sandbox";
    }

    /// <summary>
    /// Returns whether the kernel has a route to the address. Connecting a UDP socket checks this without sending any packet.
    /// </summary>
    private static bool IsRouted(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(new IPEndPoint(address, 53));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool Connects(EndPoint end, ProtocolType protocol)
    {
        try
        {
            using var socket = new Socket(end.AddressFamily, SocketType.Stream, protocol) { Blocking = false };
            try
            {
                socket.Connect(end);
                return true;
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                // Treat a timeout as reachable: it means that a route exists even though nothing responded.
                return !socket.Poll(ConnectMicroseconds, SelectMode.SelectWrite)
                    || socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0;
            }
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
