using System.Net;
using System.Runtime.InteropServices;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Which user of this machine holds the other end of a loopback connection, from the kernel's table. Development sign-in asks for no password; it
/// must open no more doors than <c>dev.json</c>, which only its owner can read.
/// </summary>
internal static class LocalPeer
{
    private const int Local = 1;
    private const int Remote = 2;
    private const int User = 7;

    /// <summary>Whether it is this process' own user, or root.</summary>
    public static bool IsOwner(ConnectionInfo connection) => UserOf(connection) is { } user && (user == 0 || user == EffectiveUser());

    /// <summary>The user's number; null when the peer is not on this machine or the kernel does not say.</summary>
    public static uint? UserOf(ConnectionInfo connection)
    {
        if (connection is not { RemoteIpAddress: { } remote, LocalIpAddress: { } local }) return null;
        if (!IPAddress.IsLoopback(remote)) return null;
        // The peer's own row: what is remote here is local there.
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

    // 0100007F:1F90: the address in words of the machine's byte order, the port as a number.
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

    // Uid: real, effective, saved, file system.
    private static uint EffectiveUser() =>
        uint.Parse(
            File.ReadLines("/proc/self/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal)).Split('\t')[2],
            CultureInfo.InvariantCulture
        );
}
