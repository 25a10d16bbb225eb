using System.Buffers.Binary;
using System.Net.Sockets;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// Runs one command or one forwarded connection over a logged-in OpenSSH client, using its multiplexing protocol (<c>PROTOCOL.mux</c>,
/// version 4). The client receives the request and file descriptors, and reports the command's exit code. Message sizes are limited because
/// the peer is a sandboxed process.
/// </summary>
internal sealed class MultiplexChannel(Socket socket) : IDisposable
{
    private const uint Version = 4;
    private const uint Hello = 0x00000001;
    private const uint NewSession = 0x10000002;
    private const uint NewForwarding = 0x10000008;
    private const uint PermissionDenied = 0x80000002;
    private const uint Failure = 0x80000003;
    private const uint ExitMessage = 0x80000004;
    private const uint SessionOpened = 0x80000006;
    private const uint TerminalFailed = 0x80000008;
    private const uint NoEscape = 0xffffffff;
    private const int LongestMessage = 4096;

    /// <summary>The reason why the request was rejected, if the SSH client gave one.</summary>
    internal string Refusal { get; private set; } = "";

    /// <summary>Starts a command on the host.</summary>
    /// <returns>False if the connection is closed or the host accepts no more commands. In that case nothing has run.</returns>
    internal Task<bool> Begin(string command, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken) =>
        // Fields: request ID, reserved string, no terminal, no X11, no agent forwarding, no subsystem.
        Begin(
            new Message().Add(NewSession).Add(0).Add("").Add(0).Add(0).Add(0).Add(0).Add(NoEscape).Add("").Add(command), streams, cancellationToken);

    /// <summary>Opens a forwarded connection from the host to another address. Disposing this channel closes that connection.</summary>
    /// <returns>False if the SSH connection is closed, or the host cannot or is not allowed to connect.</returns>
    internal Task<bool> Begin(string address, int port, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken) =>
        Begin(new Message().Add(NewForwarding).Add(0).Add("").Add(address).Add((uint)port), streams, cancellationToken);

    private async Task<bool> Begin(Message request, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken)
    {
        try
        {
            await Send(new Message().Add(Hello).Add(Version), cancellationToken);
            await Send(request, cancellationToken);
            foreach (var stream in streams)
                SocketCall.SendDescriptor(socket, stream);
            while (await Read(cancellationToken) is var (type, body))
            {
                if (type is Failure or PermissionDenied && body.Length > 8)
                    Refusal = Encoding.UTF8.GetString(body.AsSpan(8));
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
    internal async Task<int?> ReadExit()
    {
        int? code = null;
        try
        {
            while (await Read(CancellationToken.None) is var (type, body))
            {
                if (type == ExitMessage && body.Length >= 8)
                    code = BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(4));
                else if (type != TerminalFailed)
                    return null;
            }

            return code;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidDataException)
        {
            return code;
        }
    }

    public void Dispose() => socket.Dispose();

    private async Task Send(Message message, CancellationToken cancellationToken)
    {
        for (var rest = message.Sealed(); !rest.IsEmpty;)
            rest = rest[await socket.SendAsync(rest, cancellationToken)..];
    }

    /// <summary>Reads the next message, or returns null at the end of the stream.</summary>
    private async Task<(uint Type, byte[] Body)?> Read(CancellationToken cancellationToken)
    {
        if (await ReadExactly(4, cancellationToken) is not { } head)
            return null;
        var length = BinaryPrimitives.ReadUInt32BigEndian(head);
        if (length is < 4 or > LongestMessage)
            throw new InvalidDataException($"invalid message length: {length} bytes");
        if (await ReadExactly((int)length, cancellationToken) is not { } message)
            return null;
        return (BinaryPrimitives.ReadUInt32BigEndian(message), message[4..]);
    }

    private async Task<byte[]?> ReadExactly(int count, CancellationToken cancellationToken)
    {
        var buffer = new byte[count];
        for (var done = 0; done < count;)
        {
            var read = await socket.ReceiveAsync(buffer.AsMemory(done), cancellationToken);
            if (read == 0)
                return null;
            done += read;
        }

        return buffer;
    }

    private sealed class Message
    {
        private readonly List<byte> _body = [0, 0, 0, 0];

        internal Message Add(uint number)
        {
            Span<byte> bytes = stackalloc byte[4];
            BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
            _body.AddRange(bytes);
            return this;
        }

        internal Message Add(string text)
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            Add((uint)bytes.Length);
            _body.AddRange(bytes);
            return this;
        }

        /// <summary>Returns the encoded message, prefixed with its length.</summary>
        internal ReadOnlyMemory<byte> Sealed()
        {
            byte[] all = [.. _body];
            BinaryPrimitives.WriteInt32BigEndian(all, all.Length - 4);
            return all;
        }
    }
}
