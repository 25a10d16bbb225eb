using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Bench.Load;

/// <summary>A loopback TCP proxy that counts the bytes that a server sends to its clients, including TLS overhead.</summary>
internal sealed class ByteCountingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Uri _server;
    private long _bytesFromServer;

    internal ByteCountingProxy(string serverUrl)
    {
        _server = new Uri(serverUrl);
        _listener.Start();
        _ = AcceptConnectionsAsync();
    }

    /// <summary>The URL that clients use instead of the server's.</summary>
    internal string Address => new UriBuilder(_server) { Port = ((IPEndPoint)_listener.LocalEndpoint).Port }.Uri.GetLeftPart(UriPartial.Authority);

    internal long BytesFromServer => Interlocked.Read(ref _bytesFromServer);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptConnectionsAsync()
    {
        try
        {
            while (true)
                _ = ForwardConnectionAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The proxy was disposed.
        }
    }

    private async Task ForwardConnectionAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        try
        {
            await server.ConnectAsync(_server.Host, _server.Port);
            await await Task.WhenAny(client.GetStream().CopyToAsync(server.GetStream()), CopyAndCountAsync(server.GetStream(), client.GetStream()));
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            // One side is gone. Closing both sockets tells the other side.
        }
    }

    private async Task CopyAndCountAsync(Stream source, Stream target)
    {
        var buffer = new byte[64 * 1024];
        while (await source.ReadAsync(buffer) is > 0 and var count)
        {
            Interlocked.Add(ref _bytesFromServer, count);
            await target.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
