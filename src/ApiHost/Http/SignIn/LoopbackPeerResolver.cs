using System.Net;
using System.Runtime.InteropServices;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Identifies the OS user at the other end of a loopback connection, using the kernel's TCP tables. Development sign-in requires no
/// password, so it must be limited to users who can already read <c>dev.json</c>, which is readable only by its owner.
/// </summary>
internal static class LoopbackPeerResolver
{
    private const int LocalAddressColumn = 1;
    private const int RemoteAddressColumn = 2;
    private const int UserIdColumn = 7;

    /// <summary>Returns whether the peer runs as the same user as this process, or as root.</summary>
    public static bool IsSameUserOrRoot(ConnectionInfo connection) =>
        FindPeerUserId(connection) is { } userId && (userId == 0 || userId == GetEffectiveUserId());

    /// <summary>Returns the peer's user ID, or null if the peer is not on this machine or is not in the kernel's tables.</summary>
    public static uint? FindPeerUserId(ConnectionInfo connection)
    {
        if (connection is not { RemoteIpAddress: { } remote, LocalIpAddress: { } local })
            return null;
        if (!IPAddress.IsLoopback(remote)) return null;
        // Look up the peer's socket, whose local endpoint is this connection's remote endpoint.
        var (peerLocal, peerRemote) = (new IPEndPoint(remote, connection.RemotePort), new IPEndPoint(local, connection.LocalPort));
        return FindSocketOwner("/proc/net/tcp", peerLocal, peerRemote) ?? FindSocketOwner("/proc/net/tcp6", peerLocal, peerRemote);
    }

    private static uint? FindSocketOwner(string tablePath, IPEndPoint local, IPEndPoint remote)
    {
        if (!File.Exists(tablePath)) return null;
        foreach (var line in File.ReadLines(tablePath).Skip(1))
        {
            var columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (columns.Length > UserIdColumn && AreEndPointsEqual(ParseProcEndPoint(columns[LocalAddressColumn]), local)
                && AreEndPointsEqual(ParseProcEndPoint(columns[RemoteAddressColumn]), remote))
                return uint.Parse(columns[UserIdColumn], CultureInfo.InvariantCulture);
        }

        return null;
    }

    private static bool AreEndPointsEqual(IPEndPoint? left, IPEndPoint right) =>
        left is not null && left.Port == right.Port && left.Address.MapToIPv6().Equals(right.Address.MapToIPv6());

    // The format is `0100007F:1F90`: the address as 32-bit hex words in native byte order, then the port as a hex number.
    private static IPEndPoint? ParseProcEndPoint(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon is not (8 or 32)) return null;
        var address = new byte[colon / 2];
        for (var word = 0; word < colon / 8; word++)
            MemoryMarshal.Write(
                address.AsSpan(word * 4),
                uint.Parse(text.AsSpan(word * 8, 8), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
            );
        return new IPEndPoint(
            new IPAddress(address),
            int.Parse(text.AsSpan(colon + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
        );
    }

    // The `Uid:` line lists the real, effective, saved and file system user IDs.
    private static uint GetEffectiveUserId() =>
        uint.Parse(
            File.ReadLines("/proc/self/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal)).Split('\t')[2],
            CultureInfo.InvariantCulture
        );
}
