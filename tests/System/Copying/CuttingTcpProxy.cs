using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.SystemTests.Copying;

/// <summary>Relays loopback connections to a test server, and closes each once it has carried a number of bytes in one direction.</summary>
internal sealed class CuttingTcpProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly DnsEndPoint _target;

    internal CuttingTcpProxy(string host, int port)
    {
        _target = new(host, port);
        _listener.Start();
        _ = AcceptAsync();
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    internal int MaxBytes { get; set; } = 1_000_000;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task RelayAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(_target.Host, _target.Port);
        await Task.WhenAny(CopyAsync(client.GetStream(), server.GetStream()), CopyAsync(server.GetStream(), client.GetStream()));
    }

    private async Task CopyAsync(NetworkStream source, NetworkStream destination)
    {
        var buffer = new byte[64 * 1024];
        var total = 0;
        while (total < MaxBytes && await source.ReadAsync(buffer) is > 0 and var count)
        {
            await destination.WriteAsync(buffer.AsMemory(0, count));
            total += count;
        }
    }
}
