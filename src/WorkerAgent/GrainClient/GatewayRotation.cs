using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>One silo's gateway.</summary>
/// <param name="Host">The configured name or address, which the gateway's certificate must contain.</param>
/// <param name="EndPoint">One of the addresses that it resolves to.</param>
internal sealed record GatewayAddress(string Host, IPEndPoint EndPoint)
{
    public override string ToString() => IPAddress.TryParse(Host, out _) ? EndPoint.ToString() : $"{Host} ({EndPoint})";
}

/// <summary>Returns the gateways in turn. Names are resolved again in every round, so one name can stand for a changing set of silos.</summary>
internal sealed class GatewayRotation(ImmutableArray<DnsEndPoint> gateways)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);
    private readonly Queue<GatewayAddress> _resolved = new();
    private int _next;

    /// <exception cref="GatewayException">The next name does not resolve.</exception>
    public async Task<GatewayAddress> GetNextAsync(CancellationToken cancellationToken)
    {
        if (_resolved.TryDequeue(out var address)) return address;
        var gateway = gateways[_next];
        _next = (_next + 1) % gateways.Length;
        var addresses = await ResolveAsync(gateway.Host, cancellationToken);
        // Spreads the workers across the silos behind one name.
        Random.Shared.Shuffle(addresses);
        foreach (var one in addresses) _resolved.Enqueue(new(gateway.Host, new IPEndPoint(one, gateway.Port)));
        return _resolved.TryDequeue(out address)
            ? address
            : throw new GatewayException(ApiError.Unreachable, $"{gateway.Host} does not resolve");
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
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
