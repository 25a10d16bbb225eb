using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>
/// A TCP proxy between a worker and the server's worker port that simulates a network partition: it discards bytes without closing
/// connections.
/// </summary>
internal sealed class PartitioningTcpProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Uri _target;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly List<Socket> _openSockets = [];
    private readonly Task _acceptLoop;
    private volatile bool _isPartitioned;

    internal PartitioningTcpProxy(string target)
    {
        _target = new Uri(target);
        _listener.Start();
        _acceptLoop = AcceptConnectionsAsync();
    }

    /// <summary>The URL that the worker uses instead of the server's worker port.</summary>
    internal string Address => $"https://{_target.Host}:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    internal void StartPartition() => _isPartitioned = true;

    /// <summary>Restores the network and closes all existing connections.</summary>
    internal void EndPartition()
    {
        lock (_openSockets)
        {
            foreach (var socket in _openSockets) socket.Dispose();
            _openSockets.Clear();
        }

        _isPartitioned = false;
    }

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        _listener.Stop();
        EndPartition();
        await _acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _shutdown.Dispose();
    }

    private async Task AcceptConnectionsAsync()
    {
        while (!_shutdown.IsCancellationRequested)
        {
            var client = await _listener.AcceptSocketAsync(_shutdown.Token);
            var upstream = new Socket(SocketType.Stream, ProtocolType.Tcp);
            lock (_openSockets) _openSockets.AddRange([client, upstream]);
            _ = ProxyConnectionAsync(client, upstream);
        }
    }

    private async Task ProxyConnectionAsync(Socket client, Socket upstream)
    {
        try
        {
            if (_isPartitioned) return;
            await upstream.ConnectAsync(_target.Host, _target.Port, _shutdown.Token);
            await Task.WhenAll(ForwardBytesAsync(client, upstream), ForwardBytesAsync(upstream, client));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // One side has disconnected, so close both.
            client.Dispose();
            upstream.Dispose();
        }
    }

    private async Task ForwardBytesAsync(Socket source, Socket destination)
    {
        var buffer = new byte[64 << 10];
        for (int count; (count = await source.ReceiveAsync(buffer, _shutdown.Token)) > 0;)
        {
            if (!_isPartitioned) await destination.SendAsync(buffer.AsMemory(0, count), _shutdown.Token);
        }

        destination.Dispose();
    }
}
