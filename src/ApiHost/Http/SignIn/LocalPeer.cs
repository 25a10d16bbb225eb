using System.Net;
using System.Runtime.InteropServices;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Identifies the OS user at the other end of a loopback connection, using the kernel's TCP tables. Development sign-in requires no
/// password, so it must be limited to users who can already read <c>dev.json</c>, which is readable only by its owner.
/// </summary>
internal static class LocalPeer
{
    private const int Local = 1;
    private const int Remote = 2;
    private const int User = 7;

    /// <summary>Returns whether the peer runs as the same user as this process, or as root.</summary>
    public static bool IsOwner(ConnectionInfo connection) => UserOf(connection) is { } user && (user == 0 || user == EffectiveUser());

    /// <summary>Returns the peer's user ID, or null if the peer is not on this machine or is not in the kernel's tables.</summary>
    public static uint? UserOf(ConnectionInfo connection)
    {
        if (connection is not { RemoteIpAddress: { } remote, LocalIpAddress: { } local }) return null;
        if (!IPAddress.IsLoopback(remote)) return null;
        // Look up the peer's socket, whose local endpoint is this connection's remote endpoint.
        var (near, far) = (new IPEndPoint(remote, connection.RemotePort), new IPEndPoint(local, connection.LocalPort));
        return Find("/proc/net/tcp", near, far) ?? Find("/proc/net/tcp6", near, far);
    }

    private static uint? Find(string table, IPEndPoint near, IPEndPoint far)
    {
        if (!File.Exists(table)) return null;
        foreach (var line in File.ReadLines(table).Skip(1))
        {
            var columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (columns.Length > User && Same(Parse(columns[Local]), near) && Same(Parse(columns[Remote]), far))
                return uint.Parse(columns[User], CultureInfo.InvariantCulture);
        }

        return null;
    }

    private static bool Same(IPEndPoint? one, IPEndPoint other) =>
        one is not null && one.Port == other.Port && one.Address.MapToIPv6().Equals(other.Address.MapToIPv6());

    // The format is `0100007F:1F90`: the address as 32-bit hex words in native byte order, then the port as a hex number.
    private static IPEndPoint? Parse(string text)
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
    private static uint EffectiveUser() =>
        uint.Parse(
            File.ReadLines("/proc/self/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal)).Split('\t')[2],
            CultureInfo.InvariantCulture
        );
}
