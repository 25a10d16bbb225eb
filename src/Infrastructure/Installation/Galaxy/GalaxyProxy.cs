using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Installation.Galaxy;

/// <summary>An HTTP proxy on a Unix socket that opens tunnels to the allowed servers and refuses everything else.</summary>
internal sealed class GalaxyProxy(GalaxyOptions options)
{
    private const int MaxConnections = 32;
    private const int MaxHeaderBytes = 8192;
    private const int HttpsPort = 443;

    /// <summary>The reason that the most recent failed request was not served, or null.</summary>
    internal string? LastProblem { get; private set; }

    /// <summary>Serves connections until the token is canceled.</summary>
    internal async Task ServeAsync(Socket listener, CancellationToken cancellationToken)
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.RemoveAll(connection => connection.IsCompleted);
                if (connections.Count >= MaxConnections) await Task.WhenAny(connections);
                connections.Add(ServeConnectionAsync(await listener.AcceptAsync(cancellationToken), cancellationToken));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeConnectionAsync(Socket socket, CancellationToken cancellationToken)
    {
        await using var client = new NetworkStream(socket, ownsSocket: true);
        try
        {
            await using var server = await TryConnectAsync(await ReadRequestLineAsync(client, cancellationToken), cancellationToken);
            var status = server is null ? "403 Forbidden\r\nContent-Length: 0" : "200 Connection established";
            await client.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\n\r\n"), cancellationToken);
            if (server is null) return;
            using var closed = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task[] copies = [client.CopyToAsync(server, closed.Token), server.CopyToAsync(client, closed.Token)];
            await Task.WhenAny(copies);
            await closed.CancelAsync();
            await Task.WhenAll(copies);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // One side closed the connection. If that was too early, ansible-galaxy reports it.
        }
    }

    private async Task<Stream?> TryConnectAsync(string[] request, CancellationToken cancellationToken)
    {
        if (request is not ["CONNECT", var authority, ..] || !Uri.TryCreate("https://" + authority, UriKind.Absolute, out var url))
        {
            LastProblem = "Only HTTPS downloads are allowed.";
            return null;
        }

        var name = $"{url.Host}:{url.Port}";
        if (!options.AllowedHosts.Any(host => name.Equals(host, StringComparison.OrdinalIgnoreCase)
            || name.Equals($"{host}:{HttpsPort}", StringComparison.OrdinalIgnoreCase)))
        {
            LastProblem = $"Downloads from {url.Authority} are not allowed. To allow them, add the host to {GalaxyOptions.VariableName}.";
            return null;
        }

        try
        {
            return await options.ConnectAsync(new DnsEndPoint(url.IdnHost, url.Port), cancellationToken);
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            LastProblem = $"Cannot connect to {url.Authority}: {error.Message}";
            return null;
        }
    }

    // Read byte by byte, so that nothing after the header is consumed.
    private static async Task<string[]> ReadRequestLineAsync(Stream client, CancellationToken cancellationToken)
    {
        var header = new byte[MaxHeaderBytes];
        var length = 0;
        while (length < header.Length && !header.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
            await client.ReadExactlyAsync(header.AsMemory(length++, 1), cancellationToken);
        return Encoding.ASCII.GetString(header, 0, length).Split("\r\n")[0].Split(' ');
    }
}
