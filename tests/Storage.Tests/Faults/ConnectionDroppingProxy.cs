using System.Net.Sockets;

namespace Cavra.Actors.Storage.Tests.Faults;

/// <summary>A proxy for the PostgreSQL Unix socket that drops the connection at a chosen point.</summary>
internal sealed class ConnectionDroppingProxy : IAsyncDisposable
{
    private readonly string _directory = System.IO.Directory.CreateTempSubdirectory("cavra-cut-").FullName;
    private readonly string _serverSocketPath;
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _shutdown = new();
    private readonly Task _acceptLoop;
    private ConnectionDropPoint _pendingDrop;

    internal enum ConnectionDropPoint
    {
        None,

        /// <summary>The next request does not reach the server.</summary>
        BeforeRequest,

        /// <summary>The server executes the next request, but its response is lost.</summary>
        BeforeAnswer,
    }

    internal ConnectionDroppingProxy(string serverDirectory)
    {
        _serverSocketPath = Path.Combine(serverDirectory, ".s.PGSQL.5432");
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(_directory, ".s.PGSQL.5432")));
        _listener.Listen();
        _acceptLoop = AcceptConnectionsAsync();
    }

    /// <summary>The socket directory to use as the host in a connection string.</summary>
    internal string Host => _directory;

    internal int DropCount { get; private set; }

    internal void ScheduleDrop(ConnectionDropPoint dropPoint) => _pendingDrop = dropPoint;

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        _listener.Dispose();
        await _acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _shutdown.Dispose();
        System.IO.Directory.Delete(_directory, recursive: true);
    }

    private async Task AcceptConnectionsAsync()
    {
        while (!_shutdown.IsCancellationRequested)
        {
            var client = await _listener.AcceptAsync(_shutdown.Token);
            var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await server.ConnectAsync(new UnixDomainSocketEndPoint(_serverSocketPath), _shutdown.Token);
            _ = ForwardBytesAsync(client, server, ConnectionDropPoint.BeforeRequest);
            _ = ForwardBytesAsync(server, client, ConnectionDropPoint.BeforeAnswer);
        }
    }

    private async Task ForwardBytesAsync(Socket source, Socket destination, ConnectionDropPoint dropPoint)
    {
        var buffer = new byte[64 << 10];
        try
        {
            for (int count; (count = await source.ReceiveAsync(buffer, _shutdown.Token)) > 0;)
            {
                if (_pendingDrop == dropPoint)
                {
                    _pendingDrop = ConnectionDropPoint.None;
                    DropCount++;
                    break;
                }
                await destination.SendAsync(buffer.AsMemory(0, count), _shutdown.Token);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // One side has disconnected, so close both.
        }
        source.Dispose();
        destination.Dispose();
    }
}
