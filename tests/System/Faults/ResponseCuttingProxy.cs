using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>A loopback proxy that records requests, and can close one connection where its response contains a marker.</summary>
internal sealed class ResponseCuttingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly StringBuilder _sent = new();
    private readonly Uri _server;
    private string? _marker;

    public ResponseCuttingProxy(string server, string? marker)
    {
        _server = new(server);
        _marker = marker;
        _listener.Start();
        _ = AcceptConnectionsAsync();
    }

    public string Address => $"http://{_listener.LocalEndpoint}";

    public int CountSent(string text)
    {
        lock (_sent) return _sent.ToString().AsSpan().Count(text);
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptConnectionsAsync()
    {
        while (true) _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ForwardAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(_server.Host, _server.Port);
        await Task.WhenAny(CopyRequestsAsync(client.GetStream(), server.GetStream()), CopyResponsesAsync(server.GetStream(), client.GetStream()));
    }

    private async Task CopyRequestsAsync(Stream source, Stream target)
    {
        var buffer = new byte[64 << 10];
        while (await source.ReadAsync(buffer) is > 0 and var count)
        {
            lock (_sent) _sent.Append(Encoding.Latin1.GetString(buffer, 0, count));
            await target.WriteAsync(buffer.AsMemory(0, count));
        }
    }

    private async Task CopyResponsesAsync(Stream source, Stream target)
    {
        var buffer = new byte[64 << 10];
        while (await source.ReadAsync(buffer) is > 0 and var count)
        {
            var cut = _marker is { } marker ? buffer.AsSpan(0, count).IndexOf(Encoding.UTF8.GetBytes(marker)) : -1;
            await target.WriteAsync(buffer.AsMemory(0, cut < 0 ? count : cut));
            if (cut < 0) continue;
            _marker = null;
            return;
        }
    }
}
