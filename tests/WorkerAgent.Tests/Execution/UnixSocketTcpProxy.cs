using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Forwards a loopback TCP port to a server's Unix socket. Can drop the connections to simulate a network failure.</summary>
internal sealed class UnixSocketTcpProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentBag<Socket> _sockets = [];
    private readonly string _socketPath;

    internal UnixSocketTcpProxy(string socketPath)
    {
        _socketPath = socketPath;
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptConnectionsAsync();
    }

    internal int Port { get; }

    /// <summary>Closes the client side of every connection, without notifying the server.</summary>
    internal void DropConnections()
    {
        foreach (var socket in _sockets)
            socket.Dispose();
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptConnectionsAsync()
    {
        try
        {
            while (true)
                _ = ForwardConnectionAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The listener was disposed.
        }
    }

    private async Task ForwardConnectionAsync(Socket client)
    {
        _sockets.Add(client);
        client.NoDelay = true;
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await server.ConnectAsync(new UnixDomainSocketEndPoint(_socketPath));
        await using var serverStream = new NetworkStream(server);
        await using var clientStream = new NetworkStream(client, ownsSocket: true);
        await Task.WhenAny(serverStream.CopyToAsync(clientStream), clientStream.CopyToAsync(serverStream));
    }
}
