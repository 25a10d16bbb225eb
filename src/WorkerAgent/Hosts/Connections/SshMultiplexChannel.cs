using System.Buffers.Binary;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Runs one command or one forwarded connection over a logged-in OpenSSH client, using its multiplexing protocol (<c>PROTOCOL.mux</c>,
/// version 4). The client receives the request and file descriptors, and reports the command's exit code. Message sizes are limited because
/// the peer is a sandboxed process.
/// </summary>
internal sealed class SshMultiplexChannel(Socket socket) : IDisposable
{
    private const uint ProtocolVersion = 4;
    private const uint Hello = 0x00000001;
    private const uint NewSession = 0x10000002;
    private const uint NewForwarding = 0x10000008;
    private const uint PermissionDenied = 0x80000002;
    private const uint Failure = 0x80000003;
    private const uint ExitMessage = 0x80000004;
    private const uint SessionOpened = 0x80000006;
    private const uint TerminalFailed = 0x80000008;
    private const uint NoEscape = 0xffffffff;
    private const int MaxMessageBytes = 4096;

    /// <summary>The reason why the request was rejected, if the SSH client gave one.</summary>
    internal string RejectionReason { get; private set; } = "";

    /// <summary>Starts a command on the host.</summary>
    /// <returns>False if the connection is closed or the host accepts no more commands. In that case nothing has run.</returns>
    internal Task<bool> TryStartCommandAsync(string command, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken) =>
        // Fields: request ID, reserved string, no terminal, no X11, no agent forwarding, no subsystem.
        TryOpenSessionAsync(
            new MuxMessageBuilder().AddUInt32(NewSession).AddUInt32(0).AddString("").AddUInt32(0).AddUInt32(0).AddUInt32(0).AddUInt32(0)
                .AddUInt32(NoEscape).AddString("").AddString(command), streams, cancellationToken);

    /// <summary>Opens a forwarded connection from the host to another address. Disposing this channel closes that connection.</summary>
    /// <returns>False if the SSH connection is closed, or the host cannot or is not allowed to connect.</returns>
    internal Task<bool> TryStartForwardingAsync(
        string address, int port, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken) =>
        TryOpenSessionAsync(new MuxMessageBuilder().AddUInt32(NewForwarding).AddUInt32(0).AddString("").AddString(address).AddUInt32((uint)port),
            streams, cancellationToken);

    private async Task<bool> TryOpenSessionAsync(
        MuxMessageBuilder request, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken)
    {
        try
        {
            await SendMessageAsync(new MuxMessageBuilder().AddUInt32(Hello).AddUInt32(ProtocolVersion), cancellationToken);
            await SendMessageAsync(request, cancellationToken);
            foreach (var stream in streams)
                UnixSocketInterop.SendDescriptor(socket, stream);
            while (await ReadMessageAsync(cancellationToken) is var (type, body))
            {
                if (type is Failure or PermissionDenied && body.Length > 8)
                    RejectionReason = Encoding.UTF8.GetString(body.AsSpan(8));
                if (type != Hello)
                    return type == SessionOpened;
            }

            return false;
        }
        catch (Exception error) when (error is SocketException or System.ComponentModel.Win32Exception or InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Waits for the command to exit.</summary>
    /// <returns>The exit code, or null if the connection closed first or a signal terminated the command.</returns>
    internal async Task<int?> WaitForExitCodeAsync()
    {
        int? exitCode = null;
        try
        {
            while (await ReadMessageAsync(CancellationToken.None) is var (type, body))
            {
                if (type == ExitMessage && body.Length >= 8)
                    exitCode = BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(4));
                else if (type != TerminalFailed)
                    return null;
            }

            return exitCode;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidDataException)
        {
            return exitCode;
        }
    }

    public void Dispose() => socket.Dispose();

    private async Task SendMessageAsync(MuxMessageBuilder message, CancellationToken cancellationToken)
    {
        for (var remaining = message.Build(); !remaining.IsEmpty;)
            remaining = remaining[await socket.SendAsync(remaining, cancellationToken)..];
    }

    /// <summary>Reads the next message, or returns null at the end of the stream.</summary>
    private async Task<(uint Type, byte[] Body)?> ReadMessageAsync(CancellationToken cancellationToken)
    {
        if (await ReadExactlyAsync(4, cancellationToken) is not { } header)
            return null;
        var length = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (length is < 4 or > MaxMessageBytes)
            throw new InvalidDataException($"invalid message length: {length} bytes");
        if (await ReadExactlyAsync((int)length, cancellationToken) is not { } message)
            return null;
        return (BinaryPrimitives.ReadUInt32BigEndian(message), message[4..]);
    }

    private async Task<byte[]?> ReadExactlyAsync(int count, CancellationToken cancellationToken)
    {
        var buffer = new byte[count];
        for (var offset = 0; offset < count;)
        {
            var read = await socket.ReceiveAsync(buffer.AsMemory(offset), cancellationToken);
            if (read == 0)
                return null;
            offset += read;
        }

        return buffer;
    }

    private sealed class MuxMessageBuilder
    {
        private readonly List<byte> _body = [0, 0, 0, 0];

        internal MuxMessageBuilder AddUInt32(uint number)
        {
            Span<byte> bytes = stackalloc byte[4];
            BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
            _body.AddRange(bytes);
            return this;
        }

        internal MuxMessageBuilder AddString(string text)
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            AddUInt32((uint)bytes.Length);
            _body.AddRange(bytes);
            return this;
        }

        /// <summary>Returns the encoded message, prefixed with its length.</summary>
        internal ReadOnlyMemory<byte> Build()
        {
            byte[] bytes = [.. _body];
            BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - 4);
            return bytes;
        }
    }
}
