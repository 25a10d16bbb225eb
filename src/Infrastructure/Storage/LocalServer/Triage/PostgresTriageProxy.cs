using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.LocalServer.Triage;

/// <summary>
/// Exposes a second socket of the private PostgreSQL to runbook steps. It admits only one role, which owns nothing and sees only its own
/// SQL sessions. Steps must not use the main socket, because they run as Cavra's OS user, which PostgreSQL would accept as the database
/// owner. Not available with an external database.
/// </summary>
internal sealed class PostgresTriageProxy : IAsyncDisposable
{
    /// <summary>The only role that may connect through the proxy.</summary>
    internal const string Role = "cavra_triage";

    /// <summary>The only database reachable through the proxy. Cavra's own data is in a different database.</summary>
    internal const string Database = "postgres";

    /// <summary>The subdirectory of the data directory that contains the proxy's socket.</summary>
    internal const string FolderName = "triage";

    private const int MaxConnections = 16;
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);
    private static readonly HashSet<string> AllowedParameters = new(StringComparer.Ordinal)
    {
        "user",
        "database",
        "application_name",
        "client_encoding",
        "fallback_application_name",
    };

    private readonly Socket _listener;
    private readonly string _serverSocket;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly SemaphoreSlim _connectionSlots = new(MaxConnections);
    private readonly Task _acceptLoop;

    private PostgresTriageProxy(Socket listener, string serverSocket)
    {
        (_listener, _serverSocket) = (listener, serverSocket);
        _acceptLoop = RunAcceptLoopAsync();
    }

    /// <summary>
    /// Starts the proxy. Logs a warning and returns null if the socket cannot be created, for example because its path is too long.
    /// </summary>
    internal static PostgresTriageProxy? StartListening(string dataDirectory, string serverSocketDirectory, ILogger logger)
    {
        var folder = Path.Combine(Path.GetFullPath(dataDirectory), FolderName);
        var path = GetSocketPath(folder);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.Delete(path);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen(MaxConnections);
            return new PostgresTriageProxy(listener, GetSocketPath(serverSocketDirectory));
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            listener.Dispose();
            logger.LogTriageSocketFailed(path, e.Message);
            return null;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        _listener.Dispose();
        await _acceptLoop;
        _stopSource.Dispose();
        _connectionSlots.Dispose();
    }

    private static string GetSocketPath(string folder) => Path.Combine(folder, $".s.PGSQL.{PostgresFileLayout.Port}");

    private async Task RunAcceptLoopAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                await _connectionSlots.WaitAsync(_stopSource.Token);
                connections.RemoveAll(t => t.IsCompleted);
                if (await AcceptClientAsync() is { } client) connections.Add(ProxyConnectionAsync(client));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The proxy is shutting down with the cluster.
        }
        await Task.WhenAll(connections);
    }

    // Returns null after a short delay if accepting fails, for example because no file descriptor is free. The caller then retries.
    private async Task<Socket?> AcceptClientAsync()
    {
        try
        {
            return await _listener.AcceptAsync(_stopSource.Token);
        }
        catch (SocketException) when (!_stopSource.IsCancellationRequested)
        {
            _connectionSlots.Release();
            await Task.Delay(AcceptRetryDelay, _stopSource.Token);
            return null;
        }
    }

    private async Task ProxyConnectionAsync(Socket client)
    {
        try
        {
            await using var clientStream = new NetworkStream(client, ownsSocket: true);
            using var handshake = CancellationTokenSource.CreateLinkedTokenSource(_stopSource.Token);
            handshake.CancelAfter(HandshakeTimeout);
            var startup = await PostgresStartupPacket.ReadAsync(clientStream, handshake.Token);
            if (startup is null) return;
            if (GetRejectionReason(startup) is { } refusal)
            {
                await clientStream.WriteAsync(BuildErrorResponse(refusal), handshake.Token);
                return;
            }
            using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await server.ConnectAsync(new UnixDomainSocketEndPoint(_serverSocket), handshake.Token);
            await using var serverStream = new NetworkStream(server, ownsSocket: false);
            await serverStream.WriteAsync(startup.Bytes, handshake.Token);
            await Task.WhenAny(clientStream.CopyToAsync(serverStream, _stopSource.Token), serverStream.CopyToAsync(clientStream, _stopSource.Token));
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // One side disconnected, so the connection is closed.
        }
        finally
        {
            _connectionSlots.Release();
        }
    }

    private static string? GetRejectionReason(PostgresStartupPacket startup)
    {
        if (startup.Parameters.GetValueOrDefault("user") != Role) return $"only {Role} may connect through this socket";
        if (startup.Parameters.GetValueOrDefault("database", Role) != Database)
            return $"only the database {Database} may be used through this socket";
        var unknown = startup.Parameters.Keys.FirstOrDefault(k => !AllowedParameters.Contains(k));
        return unknown is null ? null : $"the parameter {unknown} may not be set through this socket";
    }

    // The message fields are the severity, SQLSTATE 28000 (invalid authorization) and the text.
    private static byte[] BuildErrorResponse(string message)
    {
        var body = Encoding.UTF8.GetBytes($"SFATAL\0VFATAL\0C28000\0M{message}\0\0");
        var packet = new byte[body.Length + 5];
        packet[0] = (byte)'E';
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(packet.AsSpan(1), body.Length + 4);
        body.CopyTo(packet, 5);
        return packet;
    }
}
