using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>
/// A TCP proxy between a worker and the server's worker port that simulates a network partition: it discards bytes without closing
/// connections.
/// </summary>
internal sealed class NetworkGate : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Uri _target;
    private readonly CancellationTokenSource _end = new();
    private readonly List<Socket> _open = [];
    private readonly Task _accepting;
    private volatile bool _lost;

    internal NetworkGate(string target)
    {
        _target = new Uri(target);
        _listener.Start();
        _accepting = Accept();
    }

    /// <summary>The URL that the worker uses instead of the server's worker port.</summary>
    internal string Address => $"https://{_target.Host}:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    internal void Lose() => _lost = true;

    /// <summary>Restores the network and closes all existing connections.</summary>
    internal void Return()
    {
        lock (_open)
        {
            foreach (var socket in _open) socket.Dispose();
            _open.Clear();
        }

        _lost = false;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _listener.Stop();
        Return();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task Accept()
    {
        while (!_end.IsCancellationRequested)
        {
            var near = await _listener.AcceptSocketAsync(_end.Token);
            var far = new Socket(SocketType.Stream, ProtocolType.Tcp);
            lock (_open) _open.AddRange([near, far]);
            _ = Connect(near, far);
        }
    }

    private async Task Connect(Socket near, Socket far)
    {
        try
        {
            if (_lost) return;
            await far.ConnectAsync(_target.Host, _target.Port, _end.Token);
            await Task.WhenAll(Carry(near, far), Carry(far, near));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // One side has disconnected, so close both.
            near.Dispose();
            far.Dispose();
        }
    }

    private async Task Carry(Socket from, Socket to)
    {
        var buffer = new byte[64 << 10];
        for (int count; (count = await from.ReceiveAsync(buffer, _end.Token)) > 0;)
        {
            if (!_lost) await to.SendAsync(buffer.AsMemory(0, count), _end.Token);
        }

        to.Dispose();
    }
}
