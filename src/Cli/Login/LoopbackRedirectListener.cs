using System.Collections.Specialized;
using System.Net;
using System.Net.Sockets;
using System.Web;

namespace Cavra.Actors.Cli.Login;

/// <summary>
/// Receives the browser's redirect from the identity provider on a loopback port. <c>HttpListener</c> is not used because it cannot select
/// a free port.
/// </summary>
internal sealed class LoopbackRedirectListener : IDisposable
{
    private const int MaxRequestBytes = 64 << 10;
    private const int MaxConnections = 32;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private readonly TcpListener _listener;
    private readonly string _pathPrefix;
    private readonly string _state;
    private readonly TaskCompletionSource<NameValueCollection> _redirect = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts listening on the URI's port, or on a free port if it has none.</summary>
    /// <param name="state">The value that identifies this login. Requests without it are ignored.</param>
    internal LoopbackRedirectListener(Uri redirectUri, string state)
    {
        (_pathPrefix, _state) = (redirectUri.AbsolutePath + "?", state);
        _listener = new TcpListener(IPAddress.Loopback, redirectUri.IsDefaultPort ? 0 : redirectUri.Port);
        try
        {
            _listener.Start();
        }
        catch (SocketException e)
        {
            _listener.Dispose();
            throw new CliFailureException($"cannot listen on {redirectUri.Authority} for the login: {e.Message}. Free the port, or add --device.");
        }
        RedirectUri = new UriBuilder(redirectUri) { Port = ((IPEndPoint)_listener.LocalEndpoint).Port }.Uri.AbsoluteUri;
    }

    internal string RedirectUri { get; }

    public void Dispose() => _listener.Dispose();

    /// <summary>Returns the query parameters of the first request that has the expected state.</summary>
    internal Task<NameValueCollection> WaitForRedirectAsync(CancellationToken cancellationToken)
    {
        // Serve connections in parallel, because browsers open spare ones that never send a request.
        for (var n = 0; n < MaxConnections; n++) _ = AcceptConnectionsAsync(cancellationToken);
        return _redirect.Task;
    }

    private async Task AcceptConnectionsAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!_redirect.Task.IsCompleted)
            {
                using var connection = await _listener.AcceptTcpClientAsync(cancellationToken);
                await ServeAsync(connection.GetStream());
            }
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException or OperationCanceledException)
        {
            // The login has ended and the listener is closed.
        }
    }

    private async Task ServeAsync(NetworkStream stream)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout);
        NameValueCollection? redirect = null;
        try
        {
            if ((await ReadRequestLineAsync(stream, timeout.Token)).Split(' ') is ["GET", var target, _]
                && target.StartsWith(_pathPrefix, StringComparison.Ordinal)
                && HttpUtility.ParseQueryString(target[_pathPrefix.Length..]) is var query && query["state"] == _state) redirect = query;
            var (status, message) = redirect is null ? ("404 Not Found", "This request does not match the Cavra login that is in progress.")
                : redirect["code"] is null ? ("200 OK", "Sign-in failed. See your terminal for details.")
                : ("200 OK", "You can close this tab and return to your terminal.");
            var page = $"<!doctype html><html lang=\"en\"><title>Cavra</title><body style=\"font: 1.2rem system-ui; margin: 4rem\">{message}</body></html>";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 {status}\r\nContent-Type: text/html\r\nContent-Length: {page.Length}\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n{page}"),
                timeout.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The browser closed the connection or left it idle.
        }
        if (redirect is not null) _redirect.TrySetResult(redirect);
    }

    // Reads all headers, because closing a socket that has unread data resets the connection before the browser shows the page.
    private static async Task<string> ReadRequestLineAsync(NetworkStream stream, CancellationToken cancellationToken)
    {
        var (buffer, length) = (new byte[MaxRequestBytes], 0);
        while (buffer.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0)
        {
            var count = length < buffer.Length ? await stream.ReadAsync(buffer.AsMemory(length), cancellationToken) : 0;
            if (count == 0) return "";
            length += count;
        }
        return Encoding.ASCII.GetString(buffer, 0, buffer.AsSpan().IndexOf((byte)'\r'));
    }
}
