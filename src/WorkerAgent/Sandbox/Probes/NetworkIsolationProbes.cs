using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes that verify the sandbox's network restrictions. Each returns null if the restriction is enforced, or a description of the
/// failure.
/// </summary>
internal static class NetworkIsolationProbes
{
    private const int ConnectTimeoutMicroseconds = 2_000_000;

    internal static string? ProbeRawSockets(SandboxProbeContext context)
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
            if (SystemCallProbes.InvokeAndGetErrno("socket", family, type, protocol) == 0)
                return $"a sandboxed process was able to open a {name} socket";
        return null;
    }

    internal static string? ProbeOutboundConnections(SandboxProbeContext context)
    {
        if (IsReachable(new IPEndPoint(IPAddress.Loopback, context.BlockedPort), ProtocolType.Tcp))
            return "the worker's loopback interface is reachable from inside the sandbox";
        if (HasRouteTo(IPAddress.Parse("192.0.2.1")) || HasRouteTo(IPAddress.Parse("2001:db8::1")))
            return "the sandbox has a network route to an external address";
        if (IsReachable(new UnixDomainSocketEndPoint("\0" + context.AbstractSocketName), ProtocolType.Unspecified))
            return "one of the worker's abstract Unix sockets is reachable from inside the sandbox";
        if (
            File.ReadLines("/proc/net/dev").Skip(2)
                .FirstOrDefault(line => !line.TrimStart().StartsWith("lo:", StringComparison.Ordinal)) is { } interfaceLine
        )
            return $"the interface {interfaceLine.Split(':')[0].Trim()} is visible inside the sandbox";
        return context.AllowedPort == 0 || IsReachable(new IPEndPoint(IPAddress.Loopback, context.AllowedPort), ProtocolType.Tcp)
            ? null
            : "an allowed network address is not reachable from inside the sandbox";
    }

    /// <summary>
    /// Returns whether the kernel has a route to the address. Connecting a UDP socket checks this without sending any packet.
    /// </summary>
    private static bool HasRouteTo(IPAddress address)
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

    private static bool IsReachable(EndPoint endpoint, ProtocolType protocol)
    {
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, protocol) { Blocking = false };
            try
            {
                socket.Connect(endpoint);
                return true;
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                // Treat a timeout as reachable: it means that a route exists even though nothing responded.
                return !socket.Poll(ConnectTimeoutMicroseconds, SelectMode.SelectWrite)
                    || socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0;
            }
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
