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
internal static class NamespaceListenerFactory
{
    private const int Backlog = 64;
    private const nint InternetV4 = 2;
    private const nint InternetV6 = 10;

    /// <summary>Adds each address to the namespace's loopback interface and listens on it.</summary>
    /// <param name="sandboxPid">The ID of a process in the namespace.</param>
    internal static Task<List<Socket>> ListenInSandboxAsync(int sandboxPid, IReadOnlyList<IPEndPoint> endpoints) =>
        LibC.GetEffectiveUserId() == 0
            ? ListenAsRootAsync(sandboxPid, endpoints)
            : NamespaceListenerHelper.OpenListenersViaHelperAsync(sandboxPid, endpoints);

    /// <summary>Creates the listeners in the calling process's network namespace. If one fails, all are closed.</summary>
    internal static List<Socket> ListenInCurrentNamespace(IReadOnlyList<IPEndPoint> endpoints) =>
        CreateListeners(endpoints, kinds => [.. kinds.Select(kind => new Socket(kind.Family, kind.Type, ProtocolType.Unspecified))]);

    /// <summary>
    /// Creates the listeners directly, because root may enter any namespace. Only socket creation happens inside the namespace.
    /// </summary>
    private static Task<List<Socket>> ListenAsRootAsync(int sandboxPid, IReadOnlyList<IPEndPoint> endpoints) =>
        ProcessSpawnerThread.Shared.RunOnThreadAsync(() =>
    {
        using var network = FileDescriptorHelper.OpenFile($"/proc/{sandboxPid}/ns/net", 0);
        return CreateListeners(endpoints, kinds => CreateSocketsInNamespace(network, kinds));
    });

    private static List<Socket> CreateSocketsInNamespace(SafeFileHandle network, IReadOnlyList<(AddressFamily Family, SocketType Type)> kinds)
    {
        using var scope = new ThreadIdentityScope().WithNetworkNamespace(network);
        foreach (var (family, type) in kinds)
            scope.AddCall(
                "socket",
                SystemCallNumbers.Socket,
                [family == AddressFamily.InterNetworkV6 ? InternetV6 : InternetV4, (nint)type | LibC.CloseOnExec, 0]
            );
        return [.. scope.ExecuteCalls().Select(number => new Socket(new SafeSocketHandle(number, ownsHandle: true)))];
    }

    private static List<Socket> CreateListeners(
        IReadOnlyList<IPEndPoint> endpoints, Func<IReadOnlyList<(AddressFamily Family, SocketType Type)>, List<Socket>> createSockets)
    {
        var nonLoopback = endpoints.Where(endpoint => !IPAddress.IsLoopback(endpoint.Address)).ToList();
        var allSockets = createSockets([
            .. endpoints.Select(end => (end.AddressFamily, SocketType.Stream)),
            .. nonLoopback.Select(end => (end.AddressFamily, SocketType.Dgram)),
        ]);
        var (sockets, controls) = (allSockets[..endpoints.Count], allSockets[endpoints.Count..]);
        try
        {
            for (var i = 0; i < nonLoopback.Count; i++)
                AddToLoopback(controls[i], nonLoopback[i].Address, i);
            for (var i = 0; i < endpoints.Count; i++)
            {
                if (endpoints[i].AddressFamily == AddressFamily.InterNetworkV6)
                    sockets[i].DualMode = false;
                sockets[i].Bind(endpoints[i]);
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

    private static unsafe void AddToLoopback(Socket control, IPAddress address, int aliasIndex)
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
            ConfigureInterface(fd, setAddress, request6);
            return;
        }

        // `struct ifreq`: the name of an alias of `lo`, followed by a `sockaddr_in`.
        var request = stackalloc byte[40];
        new Span<byte>(request, 40).Clear();
        Encoding.ASCII.GetBytes($"lo:{aliasIndex}", new Span<byte>(request, 15));
        BinaryPrimitives.WriteUInt16LittleEndian(new Span<byte>(request + 16, 2), 2);
        address.TryWriteBytes(new Span<byte>(request + 20, 4), out _);
        ConfigureInterface(fd, setAddress, request);
        new Span<byte>(request + 20, 4).Fill(255);
        ConfigureInterface(fd, setMask, request);
    }

    private static unsafe void ConfigureInterface(int fd, uint command, byte* request)
    {
        const int alreadyExists = 17;
        if (LibC.Ioctl(fd, command, request) != 0 && System.Runtime.InteropServices.Marshal.GetLastPInvokeError() != alreadyExists)
            throw FileDescriptorHelper.CreateErrnoException("ioctl on the loopback interface");
    }
}
