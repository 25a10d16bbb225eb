using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Notifications.Egress;

/// <summary>An address that a connector may not reach.</summary>
public sealed class EgressRefusedException(string message) : IOException(message);

/// <summary>
/// Decides at the moment of connecting: resolves the name itself, judges every address that it resolves to, and connects to one of those, so that no
/// second lookup can say something else. Allowed besides public addresses: the <c>host:port</c> of <c>CAVRA_CONNECTORS__ALLOW_PRIVATE</c>, by name or
/// by address.
/// </summary>
public sealed class EgressGuard(ImmutableArray<string> allowPrivate, Func<string, CancellationToken, Task<IPAddress[]>>? resolve = null)
{
    private readonly ImmutableHashSet<string> _allowed = [.. allowPrivate.Select(a => a.Trim().ToLowerInvariant())];
    private readonly Func<string, CancellationToken, Task<IPAddress[]>> _resolve = resolve ?? Dns.GetHostAddressesAsync;

    /// <summary>Connects, or throws <see cref="EgressRefusedException"/>.</summary>
    public async ValueTask<Stream> Connect(DnsEndPoint target, CancellationToken cancellationToken)
    {
        var addresses = await Addresses(target, cancellationToken);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(addresses, target.Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The addresses that may be connected to; throws when one of them may not: a name that mixes both is a trick.</summary>
    public async Task<IPAddress[]> Addresses(DnsEndPoint target, CancellationToken cancellationToken)
    {
        var host = target.Host.Trim('[', ']').TrimEnd('.');
        var addresses = IPAddress.TryParse(host, out var literal) ? [literal] : await _resolve(host, cancellationToken);
        if (addresses.Length == 0) throw new SocketException((int)SocketError.HostNotFound);
        foreach (var address in addresses)
        {
            if (!IsAllowed(host, address, target.Port))
                throw new EgressRefusedException(
                    $"{target.Host} resolves to {address}, which is not a public address. To allow it, add {host}:{target.Port} to "
                        + "CAVRA_CONNECTORS__ALLOW_PRIVATE"
                );
        }

        return addresses;
    }

    private bool IsAllowed(string host, IPAddress address, int port)
    {
        if (ReachableAddress.IsPublic(address)) return true;
        var inner = ReachableAddress.Inner(address);
        // An allowance is taken as it is written: that of 127.0.0.1 is none of ::ffff:127.0.0.1.
        if (_allowed.Contains($"{Text(address)}:{port}"))
            return true;
        return !ReachableAddress.IsMetadata(inner)
            && address.Equals(inner)
            && _allowed.Contains($"{host.ToLowerInvariant()}:{port}")
            && !IPAddress.TryParse(host, out _);
    }

    private static string Text(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : address.ToString();
}
