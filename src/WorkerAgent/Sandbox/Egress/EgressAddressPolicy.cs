using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Decides which IP addresses a step's network targets may resolve to. Loopback, link-local (where clouds serve credentials) and
/// non-unicast addresses are denied unless the operator allows them with <c>CAVRA_SANDBOX__NETWORK_ALLOW</c>.
/// </summary>
/// <param name="AllowedNetworks">The networks that the operator allows.</param>
internal sealed record EgressAddressPolicy(ImmutableArray<IPNetwork> AllowedNetworks)
{
    private static readonly (IPNetwork Network, string Why)[] DeniedNetworks =
    [
        (IPNetwork.Parse("0.0.0.0/8"), "an unspecified address"),
        (IPNetwork.Parse("127.0.0.0/8"), "the worker's loopback address"),
        (IPNetwork.Parse("169.254.0.0/16"), "a link-local address, which cloud providers use to serve credentials"),
        (IPNetwork.Parse("100.100.100.200/32"), "a cloud metadata service"),
        (IPNetwork.Parse("192.0.0.192/32"), "a cloud metadata service"),
        (IPNetwork.Parse("168.63.129.16/32"), "a cloud metadata service"),
        (IPNetwork.Parse("224.0.0.0/3"), "not a unicast address"),
        (IPNetwork.Parse("::/128"), "an unspecified address"),
        (IPNetwork.Parse("::1/128"), "the worker's loopback address"),
        (IPNetwork.Parse("fe80::/10"), "link-local"),
        (IPNetwork.Parse("fd00:ec2::254/128"), "a cloud metadata service"),
        (IPNetwork.Parse("ff00::/8"), "not a unicast address"),
    ];

    /// <summary>The default rules, with no additional allowed networks.</summary>
    internal static EgressAddressPolicy Default { get; } = new([]);

    /// <summary>
    /// Parses a comma-separated list of networks, such as <c>10.0.0.0/8</c>, or single addresses. Returns null if an entry is invalid.
    /// </summary>
    internal static EgressAddressPolicy? Parse(string? text)
    {
        var networks = ImmutableArray.CreateBuilder<IPNetwork>();
        foreach (var item in (text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (IPNetwork.TryParse(item, out var network))
                networks.Add(network);
            else if (IPAddress.TryParse(item, out var address))
                networks.Add(new IPNetwork(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128));
            else
                return null;
        }

        return new EgressAddressPolicy(networks.DrainToImmutable());
    }

    /// <summary>Returns the reason why steps may not reach the address, or null if they may.</summary>
    internal string? GetDenialReason(IPAddress address)
    {
        var normalized = NormalizeAddress(address);
        if (AllowedNetworks.Any(network => network.Contains(normalized)))
            return null;
        foreach (var (network, reason) in DeniedNetworks)
            if (network.Contains(normalized))
                return reason;
        return null;
    }

    /// <summary>
    /// Explains why a target on a gateway port is blocked. The rule matches by port because a worker does not know every address of every
    /// silo.
    /// </summary>
    internal static string FormatGatewayPortError(string host, int port) =>
        $"{host}:{port} uses the cluster's gateway port. Steps cannot connect to this port when the worker uses --transport orleans";

    /// <summary>Converts an IPv4-mapped or NAT64 IPv6 address to IPv4. Other addresses are returned unchanged.</summary>
    internal static IPAddress NormalizeAddress(IPAddress address)
    {
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address;
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        ReadOnlySpan<byte> nat64 = [0x00, 0x64, 0xff, 0x9b, 0, 0, 0, 0, 0, 0, 0, 0];
        return bytes.AsSpan(0, nat64.Length).SequenceEqual(nat64) ? new IPAddress(bytes.AsSpan(12)) : address;
    }
}
