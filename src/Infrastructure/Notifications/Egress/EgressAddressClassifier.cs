using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Notifications.Egress;

/// <summary>
/// Classifies the addresses that notifications may connect to, which are public unicast addresses only. Loopback, link-local, private and
/// cloud metadata addresses are rejected, even when embedded in an IPv6 address (IPv4-mapped, NAT64, 6to4, Teredo).
/// </summary>
public static class EgressAddressClassifier
{
    private static readonly IPNetwork[] BlockedNetworks =
    [
        // IPv4: "this network", private, shared, loopback, link-local, protocol assignment, 6to4 relay, benchmarking, documentation,
        // multicast and reserved ranges.
        IPNetwork.Parse("0.0.0.0/8"),
        IPNetwork.Parse("10.0.0.0/8"),
        IPNetwork.Parse("100.64.0.0/10"),
        IPNetwork.Parse("127.0.0.0/8"),
        IPNetwork.Parse("169.254.0.0/16"),
        IPNetwork.Parse("172.16.0.0/12"),
        IPNetwork.Parse("192.0.0.0/24"),
        IPNetwork.Parse("192.0.2.0/24"),
        IPNetwork.Parse("192.88.99.0/24"),
        IPNetwork.Parse("192.168.0.0/16"),
        IPNetwork.Parse("198.18.0.0/15"),
        IPNetwork.Parse("198.51.100.0/24"),
        IPNetwork.Parse("203.0.113.0/24"),
        IPNetwork.Parse("224.0.0.0/4"),
        IPNetwork.Parse("240.0.0.0/4"),
        // IPv6: everything outside global unicast, plus the documentation and protocol assignment ranges inside it.
        IPNetwork.Parse("::/3"),
        IPNetwork.Parse("2001:db8::/32"),
        IPNetwork.Parse("2001::/23"),
        IPNetwork.Parse("3fff::/20"),
        IPNetwork.Parse("4000::/2"),
        IPNetwork.Parse("8000::/1"),
    ];

    // Cloud metadata services are internal, even when their address is in a public range.
    private static readonly IPAddress[] MetadataServices =
    [
        IPAddress.Parse("169.254.169.254"),
        IPAddress.Parse("169.254.170.2"),
        IPAddress.Parse("100.100.100.200"),
        IPAddress.Parse("168.63.129.16"),
        IPAddress.Parse("192.0.0.192"),
        IPAddress.Parse("fd00:ec2::254"),
    ];

    /// <summary>Returns whether the address is public and therefore needs no allowlist entry.</summary>
    public static bool IsPublic(IPAddress address)
    {
        var unwrapped = UnwrapEmbeddedIPv4(address);
        return !IsMetadataService(unwrapped) && !Array.Exists(BlockedNetworks, network => network.Contains(unwrapped));
    }

    /// <summary>
    /// Returns whether the address is a cloud metadata service, which is reachable only if that exact address is allowlisted.
    /// </summary>
    public static bool IsMetadataService(IPAddress address) => Array.IndexOf(MetadataServices, UnwrapEmbeddedIPv4(address)) >= 0;

    /// <summary>Returns the IPv4 address embedded in an IPv6 address, or the address itself if none is embedded.</summary>
    public static IPAddress UnwrapEmbeddedIPv4(IPAddress address)
    {
        if (address.AddressFamily != AddressFamily.InterNetworkV6) return address;
        if (address.IsIPv4MappedToIPv6) return address.MapToIPv4();
        Span<byte> bytes = stackalloc byte[16];
        address.TryWriteBytes(bytes, out _);
        // Unwrap IPv4-compatible addresses (`::a.b.c.d`), excluding `::` and `::1`.
        if (!bytes[..12].ContainsAnyExcept((byte)0) && BinaryPrimitives.ReadUInt32BigEndian(bytes[12..]) > 1) return new IPAddress(bytes[12..]);
        ReadOnlySpan<byte> nat64 = [0x00, 0x64, 0xff, 0x9b, 0, 0, 0, 0, 0, 0, 0, 0];
        if (bytes.StartsWith(nat64)) return new IPAddress(bytes[12..]);
        return bytes is [0x20, 0x02, ..] ? new IPAddress(bytes[2..6]) : new IPAddress(bytes);
    }
}
