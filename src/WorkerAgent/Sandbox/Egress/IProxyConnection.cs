using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>One side of a connection that <see cref="EgressProxy"/> relays. Disposing it closes the connection.</summary>
internal interface IProxyConnection : IDisposable
{
    /// <summary>Receives data into the buffer. Returns 0 when the peer has finished sending.</summary>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken);

    ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>Closes the sending direction. Receiving can continue.</summary>
    void ShutdownSend();
}

/// <summary>A proxied connection backed by a socket.</summary>
internal sealed class SocketProxyConnection(Socket socket) : IProxyConnection
{
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => socket.ReceiveAsync(buffer, cancellationToken);

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
            bytes = bytes[await socket.SendAsync(bytes, cancellationToken)..];
    }

    public void ShutdownSend() => socket.Shutdown(SocketShutdown.Send);

    public void Dispose() => socket.Dispose();
}
