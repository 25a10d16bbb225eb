using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.LocalServer.Triage;

/// <summary>
/// Exposes a second socket of the private PostgreSQL to runbook steps. It admits only one role, which owns nothing and sees only its own
/// SQL sessions. Steps must not use the main socket, because they run as Cavra's OS user, which PostgreSQL would accept as the database
/// owner. Not available with an external database.
/// </summary>
internal sealed class TriageProxy : IAsyncDisposable
{
    /// <summary>The only role that may connect through the proxy.</summary>
    internal const string Role = "cavra_triage";

    /// <summary>The only database reachable through the proxy. Cavra's own data is in a different database.</summary>
    internal const string Database = "postgres";

    /// <summary>The subdirectory of the data directory that contains the proxy's socket.</summary>
    internal const string FolderName = "triage";

    private const int MaxConnections = 16;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10);
    private static readonly HashSet<string> Passed = new(StringComparer.Ordinal)
    {
        "user",
        "database",
        "application_name",
        "client_encoding",
        "fallback_application_name",
    };

    private readonly Socket _listener;
    private readonly string _serverSocket;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _places = new(MaxConnections);
    private readonly Task _accepting;

    private TriageProxy(Socket listener, string serverSocket)
    {
        (_listener, _serverSocket) = (listener, serverSocket);
        _accepting = AcceptAsync();
    }

    /// <summary>
    /// Starts the proxy. Logs a warning and returns null if the socket cannot be created, for example because its path is too long.
    /// </summary>
    internal static TriageProxy? Open(string dataDirectory, string serverSocketDirectory, ILogger logger)
    {
        var folder = Path.Combine(Path.GetFullPath(dataDirectory), FolderName);
        var path = SocketPath(folder);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.Delete(path);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen(MaxConnections);
            return new TriageProxy(listener, SocketPath(serverSocketDirectory));
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            listener.Dispose();
            logger.NoTriageDoor(path, e.Message);
            return null;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _stop.Dispose();
        _places.Dispose();
    }

    private static string SocketPath(string folder) => Path.Combine(folder, $".s.PGSQL.{ClusterLayout.Port}");

    private async Task AcceptAsync()
    {
        var running = new List<Task>();
        try
        {
            while (true)
            {
                await _places.WaitAsync(_stop.Token);
                running.RemoveAll(t => t.IsCompleted);
                if (await NextAsync() is { } client) running.Add(ServeAsync(client));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The proxy is shutting down with the cluster.
        }
        await Task.WhenAll(running);
    }

    // Returns null after a short delay if accepting fails, for example because no file descriptor is free. The caller then retries.
    private async Task<Socket?> NextAsync()
    {
        try
        {
            return await _listener.AcceptAsync(_stop.Token);
        }
        catch (SocketException) when (!_stop.IsCancellationRequested)
        {
            _places.Release();
            await Task.Delay(Pause, _stop.Token);
            return null;
        }
    }

    private async Task ServeAsync(Socket client)
    {
        try
        {
            await using var inner = new NetworkStream(client, ownsSocket: true);
            using var handshake = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            handshake.CancelAfter(HandshakeLimit);
            if (await StartupPacket.ReadAsync(inner, handshake.Token) is not { } startup) return;
            if (Refusal(startup) is { } refusal)
            {
                await inner.WriteAsync(ErrorResponse(refusal), handshake.Token);
                return;
            }
            using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await server.ConnectAsync(new UnixDomainSocketEndPoint(_serverSocket), handshake.Token);
            await using var outer = new NetworkStream(server, ownsSocket: false);
            await outer.WriteAsync(startup.Bytes, handshake.Token);
            await Task.WhenAny(inner.CopyToAsync(outer, _stop.Token), outer.CopyToAsync(inner, _stop.Token));
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // One side disconnected, so the connection is closed.
        }
        finally
        {
            _places.Release();
        }
    }

    private static string? Refusal(StartupPacket startup)
    {
        if (startup.Parameters.GetValueOrDefault("user") != Role) return $"only {Role} may connect through this socket";
        if (startup.Parameters.GetValueOrDefault("database", Role) != Database)
            return $"only the database {Database} may be used through this socket";
        var unknown = startup.Parameters.Keys.FirstOrDefault(k => !Passed.Contains(k));
        return unknown is null ? null : $"the parameter {unknown} may not be set through this socket";
    }

    // The message fields are the severity, SQLSTATE 28000 (invalid authorization) and the text.
    private static byte[] ErrorResponse(string message)
    {
        var body = Encoding.UTF8.GetBytes($"SFATAL\0VFATAL\0C28000\0M{message}\0\0");
        var packet = new byte[body.Length + 5];
        packet[0] = (byte)'E';
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(packet.AsSpan(1), body.Length + 4);
        body.CopyTo(packet, 5);
        return packet;
    }
}
