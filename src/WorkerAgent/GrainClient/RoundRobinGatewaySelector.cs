using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>The address of one silo's gateway.</summary>
/// <param name="Host">The configured name or IP address, which the gateway's certificate must contain.</param>
/// <param name="EndPoint">One of the endpoints that the name resolves to.</param>
internal sealed record GatewayAddress(string Host, IPEndPoint EndPoint)
{
    public override string ToString() => IPAddress.TryParse(Host, out _) ? EndPoint.ToString() : $"{Host} ({EndPoint})";
}

/// <summary>Selects gateways round-robin. Names are resolved again in every round, so one name can refer to a changing set of silos.</summary>
internal sealed class RoundRobinGatewaySelector(ImmutableArray<DnsEndPoint> gateways)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);
    private readonly Queue<GatewayAddress> _resolved = new();
    private int _nextIndex;

    /// <summary>Returns the next gateway to try.</summary>
    /// <exception cref="GatewayException">The next name does not resolve.</exception>
    public async Task<GatewayAddress> GetNextGatewayAsync(CancellationToken cancellationToken)
    {
        if (_resolved.TryDequeue(out var address))
            return address;
        var gateway = gateways[_nextIndex];
        _nextIndex = (_nextIndex + 1) % gateways.Length;
        var addresses = await ResolveAddressesAsync(gateway.Host, cancellationToken);
        // Shuffle to spread workers across the silos that share one DNS name.
        Random.Shared.Shuffle(addresses);
        foreach (var ipAddress in addresses) _resolved.Enqueue(new(gateway.Host, new IPEndPoint(ipAddress, gateway.Port)));
        return _resolved.TryDequeue(out address)
            ? address
            : throw new GatewayException(ApiError.Unreachable, $"{gateway.Host} does not resolve");
    }

    private static async Task<IPAddress[]> ResolveAddressesAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host, cancellationToken).WaitAsync(LookupTimeout, cancellationToken);
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }
}
