using System.Collections.Concurrent;
using System.Net.Sockets;
using Npgsql;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A proxy between the server and PostgreSQL that simulates outages. Closing it drops existing connections and refuses new ones.
/// </summary>
internal sealed class DatabaseOutageProxy : IDisposable
{
    private readonly ConcurrentDictionary<Socket, Socket> _connections = new();
    private readonly string _folder = System.IO.Directory.CreateTempSubdirectory("cavra-gate-").FullName;
    private readonly CancellationTokenSource _disposed = new();
    private UnixDomainSocketEndPoint? _databaseEndpoint;
    private string _socketPath = "";
    private Socket? _listener;

    /// <summary>Starts the proxy and returns a connection string that connects through it.</summary>
    public string StartProxying(string connectionString)
    {
        var builder = new NpgsqlConnectionStringBuilder(connectionString);
        var socketName = ".s.PGSQL." + builder.Port.ToString(CultureInfo.InvariantCulture);
        _databaseEndpoint = new UnixDomainSocketEndPoint(Path.Combine(builder.Host!, socketName));
        _socketPath = Path.Combine(_folder, socketName);
        builder.Host = _folder;
        Open();
        return builder.ConnectionString;
    }

    public void Open()
    {
        File.Delete(_socketPath);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(_socketPath));
        listener.Listen(128);
        _listener = listener;
        _ = AcceptConnectionsAsync(listener);
    }

    public void Close()
    {
        _listener?.Dispose();
        File.Delete(_socketPath);
        foreach (var (client, server) in _connections)
        {
            client.Dispose();
            server.Dispose();
        }

        _connections.Clear();
    }

    public void Dispose()
    {
        _disposed.Cancel();
        Close();
        _disposed.Dispose();
        System.IO.Directory.Delete(_folder, recursive: true);
    }

    private async Task AcceptConnectionsAsync(Socket listener)
    {
        try
        {
            while (true)
            {
                var client = await listener.AcceptAsync();
                var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await server.ConnectAsync(_databaseEndpoint!);
                _connections[client] = server;
                _ = ForwardBytesAsync(client, server);
                _ = ForwardBytesAsync(server, client);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The listener was closed.
        }
    }

    private static async Task ForwardBytesAsync(Socket source, Socket destination)
    {
        try
        {
            var buffer = new byte[64 * 1024];
            int read;
            while ((read = await source.ReceiveAsync(buffer)) > 0) await destination.SendAsync(buffer.AsMemory(0, read));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection was dropped.
        }

        source.Dispose();
        destination.Dispose();
    }
}
