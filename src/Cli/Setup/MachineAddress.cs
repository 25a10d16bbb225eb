using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Updates the addresses in a server's settings to those of this machine.</summary>
internal static class MachineAddress
{
    private const string ClusterVariable = "CAVRA_CLUSTER__ADDRESS";
    private static readonly string[] Variables = [ClusterVariable, "CAVRA_API_ADDRESS", "CAVRA_AGENT_ADDRESS"];

    /// <summary>Replaces each address of another machine, without saving. Returns the addresses that were replaced.</summary>
    /// <param name="own">This machine's address, or null to take the one from which it would reach the other machine.</param>
    internal static List<(IPAddress Old, IPAddress New)> Adopt(EnvironmentFile host, IPAddress? own = null)
    {
        var replaced = new List<(IPAddress Old, IPAddress New)>();
        foreach (var name in Variables)
        {
            if (host[name] is "0.0.0.0" or "::" || !IPAddress.TryParse(host[name], out var old) || IPAddress.IsLoopback(old)) continue;

            // A listener can use a floating address, which some machines may bind without having it. Other servers need the real one.
            if (own is null && (name == ClusterVariable ? ListAddresses().Contains(old) : CanBind(old))) continue;
            replaced.Add((old, own ?? FindSource(old) ?? FindAny()));
            host[name] = replaced[^1].New.ToString();
        }

        foreach (var address in replaced.Select(pair => pair.New).Distinct())
            host["CAVRA_AGENT_TLS__NAMES"] = $"{host["CAVRA_AGENT_TLS__NAMES"]},{address}".TrimStart(',');
        return [.. replaced.Distinct()];
    }

    /// <summary>Returns the address from which this machine reaches another, or null if it has no route.</summary>
    internal static IPAddress? FindSource(IPAddress peer)
    {
        try
        {
            // Connecting a UDP socket sends nothing, but makes the kernel choose the source address.
            using var socket = new Socket(peer.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(peer, 1);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static bool CanBind(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static IEnumerable<IPAddress> ListAddresses() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(link => link.OperationalStatus != OperationalStatus.Down)
        .SelectMany(link => link.GetIPProperties().UnicastAddresses, (_, unicast) => unicast.Address);

    private static IPAddress FindAny() => ListAddresses()
        .Where(address => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal)
        .OrderBy(address => address.AddressFamily).FirstOrDefault(IPAddress.Loopback);
}
