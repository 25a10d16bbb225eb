using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Unix socket operations that .NET lacks: connecting as another user to a socket identified by a descriptor, and passing descriptors.
/// </summary>
internal static unsafe class UnixSocketInterop
{
    private const nint UnixAddressFamily = 1;
    private const int SocketPathBytes = 108;
    private const int SocketLevel = 1;
    private const int PassDescriptors = 1;
    private const int NoSignal = 0x4000;

    /// <summary>Connects to a Unix socket as <paramref name="user"/>, because the peer may compare the caller's user with its own.</summary>
    /// <param name="path">The socket, opened with <c>O_PATH</c> and without following links, so that it cannot be substituted.</param>
    internal static Task<Socket> ConnectAsUserAsync(SafeFileHandle path, StepUser? user) => ProcessSpawnerThread.Shared.RunOnThreadAsync(() =>
    {
        using var createScope = new ThreadIdentityScope();
        // Use a non-blocking socket: a full listen queue must cause an error instead of blocking the spawner thread.
        createScope.AddCall(
            "socket", SystemCallNumbers.Socket, [UnixAddressFamily, (nint)SocketType.Stream | LibC.CloseOnExec | LibC.NonBlocking, 0]);
        var handle = new SafeSocketHandle(createScope.ExecuteCalls()[0], ownsHandle: true);
        try
        {
            using var scope = new ThreadIdentityScope().WithUser(user);
            var address = scope.AllocateZeroed(sizeof(ushort) + SocketPathBytes);
            *(ushort*)address = (ushort)UnixAddressFamily;
            var pathBytes = Encoding.ASCII.GetBytes($"/proc/self/fd/{(int)path.DangerousGetHandle()}");
            Marshal.Copy(pathBytes, 0, address + sizeof(ushort), pathBytes.Length);
            scope.AddCall("connect", SystemCallNumbers.Connect, [handle.DangerousGetHandle(), address, sizeof(ushort) + pathBytes.Length + 1]);
            scope.ExecuteCalls();
            return new Socket(handle);
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    });

    /// <summary>Sends a file descriptor over the socket, along with the one data byte needed to carry it.</summary>
    internal static void SendDescriptor(Socket socket, SafeFileHandle descriptor)
    {
        byte carrier = 0;
        var vector = new LibC.NativeIoVector { Start = &carrier, Length = 1 };
        var number = (int)descriptor.DangerousGetHandle();
        var control = new LibC.DescriptorControlMessage { Length = 20, Level = SocketLevel, Type = PassDescriptors, Descriptor = number };
        var size = (nuint)sizeof(LibC.DescriptorControlMessage);
        var message = new LibC.SocketMessageHeader { Vectors = &vector, VectorCount = 1, Control = &control, ControlLength = size };
        if (LibC.SendMessage((int)socket.Handle, &message, NoSignal) != 1)
            throw FileDescriptorHelper.CreateErrnoException("sendmsg");
    }
}
