using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Answers the <c>CONNECT</c> requests of one step, for the names that its endpoints cover. It connects to the very address that it
/// has checked, and never sees inside the connection.
/// </summary>
internal sealed class PatternProxy(ImmutableArray<string> endpoints, PatternAddressPolicy addresses, NetworkTargetResolver resolver)
{
    /// <summary>The proxy's address inside the sandbox.</summary>
    internal const string Url = "http://127.0.0.1:61984";

    private const int MaxRequestBytes = 8 * 1024;
    private const int MaxRefusals = 10;

    private readonly ConcurrentDictionary<string, bool> _refusals = new(StringComparer.Ordinal);

    /// <summary>Why connections failed. Programs report only that their proxy refused.</summary>
    internal IEnumerable<string> Refusals => _refusals.Keys.Order(StringComparer.Ordinal);

    /// <summary>Opens the outside connection. Tests replace it.</summary>
    internal Func<IPEndPoint, CancellationToken, Task<IProxyConnection>> Connect { get; init; } = ConnectSocketAsync;

    /// <summary>Returns the value of <c>NO_PROXY</c>. A name in it also covers its subdomains, so none may overlap a pattern.</summary>
    internal static string FormatDirectHosts(ImmutableArray<string> endpoints)
    {
        var patterns = endpoints.Where(EndpointPattern.IsPattern).ToList();
        var hosts = endpoints.Except(patterns, StringComparer.Ordinal).Select(GetHost).Where(host => !patterns.Exists(
            pattern => EndpointPattern.CoversName(pattern, host) || GetHost(pattern).EndsWith("." + host, StringComparison.OrdinalIgnoreCase)));
        return string.Join(',', hosts.Append("localhost").Distinct(StringComparer.Ordinal));

        static string GetHost(string endpoint) => endpoint[..endpoint.LastIndexOf(':')];
    }

    /// <summary>Returns why a connection is blocked, or null if an endpoint covers it.</summary>
    internal static string? FindUnlistedError(ImmutableArray<string> endpoints, string name, int port)
    {
        var address = FormattableString.Invariant($"{name}:{port}");
        var isListed = endpoints.Contains(address, StringComparer.OrdinalIgnoreCase)
            || endpoints.Where(EndpointPattern.IsPattern).Any(pattern => EndpointPattern.Covers(pattern, name, port));
        return isListed ? null : $"{address} is not one of the cloud's endpoints, so Cavra blocks connections to it";
    }

    internal PinnedNetworkTarget CreateTarget() => new("127.0.0.1", IPAddress.Loopback, new Uri(Url).Port) { Negotiate = NegotiateAsync };

    /// <exception cref="IOException">The request was refused.</exception>
    internal async Task<IProxyConnection> NegotiateAsync(IProxyConnection inside, CancellationToken cancellationToken)
    {
        IProxyConnection? outside = null;
        try
        {
            var (name, port) = ParseRequest(await ReadRequestAsync(inside, cancellationToken));
            outside = await ConnectToNameAsync(name, port, cancellationToken);
            await inside.SendAsync("HTTP/1.1 200 Connection established\r\n\r\n"u8.ToArray(), cancellationToken);
            return outside;
        }
        catch (IOException error) when (outside is null)
        {
            if (_refusals.Count < MaxRefusals)
                _refusals.TryAdd(error.Message, true);
            await inside.SendAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray(), cancellationToken);
            throw;
        }
        catch
        {
            outside?.Dispose();
            throw;
        }
    }

    /// <summary>Reads one byte at a time, so that nothing after the request is taken from the tunnel.</summary>
    private static async Task<string> ReadRequestAsync(IProxyConnection inside, CancellationToken cancellationToken)
    {
        var buffer = new byte[MaxRequestBytes];
        for (var length = 1; length <= buffer.Length; length++)
        {
            if (await inside.ReceiveAsync(buffer.AsMemory(length - 1, 1), cancellationToken) == 0)
                throw new OperationCanceledException();
            if (buffer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
                return Encoding.ASCII.GetString(buffer, 0, length);
        }

        throw new IOException("a request to the proxy was too long");
    }

    private static (string Name, int Port) ParseRequest(string request)
    {
        if (request.Split(' ', 3) is not ["CONNECT", var authority, _] || authority.Split(':') is not [{ Length: > 0 and <= 253 } name, var number]
            || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            || !ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port))
            throw new IOException("the proxy accepts only HTTPS connections to a name");
        return (name, port);
    }

    private static async Task<IProxyConnection> ConnectSocketAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken);
            return new SocketProxyConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<IProxyConnection> ConnectToNameAsync(string name, int port, CancellationToken cancellationToken)
    {
        var isExact = endpoints.Contains(FormattableString.Invariant($"{name}:{port}"), StringComparer.OrdinalIgnoreCase);
        if (FindUnlistedError(endpoints, name, port) is { } unlisted)
            throw new IOException(unlisted);
        if (resolver.GatewayPorts.Contains(port))
            throw new IOException(EgressAddressPolicy.FormatGatewayPortError(name, port));

        var found = await resolver.LookUpAddressesAsync(name, cancellationToken);
        foreach (var address in found)
        {
            if ((isExact ? resolver.GetDenialReason(address) : addresses.GetDenialReason(address)) is { } reason)
                throw new IOException($"{name} resolves to {address}, which is {reason}");
        }

        var first = found.OrderBy(address => address.AddressFamily == AddressFamily.InterNetworkV6).FirstOrDefault()
            ?? throw new IOException($"{name} does not resolve on this worker");
        try
        {
            return await Connect(new(first, port), cancellationToken);
        }
        catch (SocketException error)
        {
            throw new IOException($"{name}:{port}: {error.Message}", error);
        }
    }
}
