using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Opens listening sockets inside a sandbox's network namespace. A socket stays in the namespace where it was created, whichever process
/// holds it.
/// </summary>
internal static class NetworkNamespace
{
    private const int Backlog = 64;
    private const nint InternetV4 = 2;
    private const nint InternetV6 = 10;

    /// <summary>Adds each address to the namespace's loopback interface and listens on it.</summary>
    /// <param name="child">The ID of a process in the namespace.</param>
    internal static Task<List<Socket>> Listen(int child, IReadOnlyList<IPEndPoint> ends) =>
        LibC.EffectiveUser() == 0 ? ListenAsRoot(child, ends) : ListenHelper.Run(child, ends);

    /// <summary>Creates the listeners in the calling process's network namespace. If one fails, all are closed.</summary>
    internal static List<Socket> Open(IReadOnlyList<IPEndPoint> ends) =>
        Open(ends, kinds => [.. kinds.Select(kind => new Socket(kind.Family, kind.Type, ProtocolType.Unspecified))]);

    /// <summary>
    /// Creates the listeners directly, because root may enter any namespace. Only socket creation happens inside the namespace.
    /// </summary>
    private static Task<List<Socket>> ListenAsRoot(int child, IReadOnlyList<IPEndPoint> ends) => Spawner.Shared.Run(() =>
    {
        using var network = OwnedFd.Open($"/proc/{child}/ns/net", 0);
        return Open(ends, kinds => MakeIn(network, kinds));
    });

    private static List<Socket> MakeIn(SafeFileHandle network, IReadOnlyList<(AddressFamily Family, SocketType Type)> kinds)
    {
        using var trip = new ThreadIdentityScope().InNetwork(network);
        foreach (var (family, type) in kinds)
            trip.Add(
                "socket",
                SystemCallNumbers.Socket,
                [family == AddressFamily.InterNetworkV6 ? InternetV6 : InternetV4, (nint)type | LibC.CloseOnExec, 0]
            );
        return [.. trip.Run().Select(number => new Socket(new SafeSocketHandle(number, ownsHandle: true)))];
    }

    private static List<Socket> Open(IReadOnlyList<IPEndPoint> ends, Func<IReadOnlyList<(AddressFamily Family, SocketType Type)>, List<Socket>> make)
    {
        var outer = ends.Where(end => !IPAddress.IsLoopback(end.Address)).ToList();
        var all = make([
            .. ends.Select(end => (end.AddressFamily, SocketType.Stream)),
            .. outer.Select(end => (end.AddressFamily, SocketType.Dgram)),
        ]);
        var (sockets, controls) = (all[..ends.Count], all[ends.Count..]);
        try
        {
            for (var i = 0; i < outer.Count; i++)
                AddToLoopback(controls[i], outer[i].Address, i);
            for (var i = 0; i < ends.Count; i++)
            {
                if (ends[i].AddressFamily == AddressFamily.InterNetworkV6)
                    sockets[i].DualMode = false;
                sockets[i].Bind(ends[i]);
                sockets[i].Listen(Backlog);
            }

            return sockets;
        }
        catch
        {
            sockets.ForEach(socket => socket.Dispose());
            throw;
        }
        finally
        {
            controls.ForEach(control => control.Dispose());
        }
    }

    private static unsafe void AddToLoopback(Socket control, IPAddress address, int number)
    {
        const uint setAddress = 0x8916;
        const uint setMask = 0x891c;
        var fd = (int)control.Handle;
        if (address.AddressFamily == AddressFamily.InterNetworkV6)
        {
            // `struct in6_ifreq`: address, prefix length and interface index (loopback is always 1).
            var request6 = stackalloc byte[24];
            address.TryWriteBytes(new Span<byte>(request6, 16), out _);
            BinaryPrimitives.WriteUInt32LittleEndian(new Span<byte>(request6 + 16, 4), 128);
            BinaryPrimitives.WriteInt32LittleEndian(new Span<byte>(request6 + 20, 4), 1);
            Set(fd, setAddress, request6);
            return;
        }

        // `struct ifreq`: the name of an alias of `lo`, followed by a `sockaddr_in`.
        var request = stackalloc byte[40];
        new Span<byte>(request, 40).Clear();
        Encoding.ASCII.GetBytes($"lo:{number}", new Span<byte>(request, 15));
        BinaryPrimitives.WriteUInt16LittleEndian(new Span<byte>(request + 16, 2), 2);
        address.TryWriteBytes(new Span<byte>(request + 20, 4), out _);
        Set(fd, setAddress, request);
        new Span<byte>(request + 20, 4).Fill(255);
        Set(fd, setMask, request);
    }

    private static unsafe void Set(int fd, uint what, byte* request)
    {
        const int exists = 17;
        if (LibC.Control(fd, what, request) != 0 && System.Runtime.InteropServices.Marshal.GetLastPInvokeError() != exists)
            throw OwnedFd.Failed("ioctl on lo");
    }
}
