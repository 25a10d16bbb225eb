using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>The result of resolving a step's network targets.</summary>
/// <param name="Pinned">The targets, each with the single address that the step may use for it.</param>
/// <param name="UnresolvedNames">The names that do not resolve on this worker. Like all unpinned destinations, they are unreachable.</param>
internal sealed record ResolvedNetworkTargets(ImmutableArray<PinnedNetworkTarget> Pinned, ImmutableArray<string> UnresolvedNames)
{
    internal static ResolvedNetworkTargets Empty { get; } = new([], []);
}

/// <summary>
/// Resolves a step's network targets once, when the step starts. Each address is pinned for the whole step, which prevents DNS rebinding.
/// </summary>
/// <param name="lookup">The DNS resolver. Tests replace it.</param>
internal sealed class NetworkTargetResolver(EgressAddressPolicy rules, Func<string, CancellationToken, Task<IPAddress[]>>? lookup = null)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);
    private readonly Func<string, CancellationToken, Task<IPAddress[]>> _lookup = lookup ?? Dns.GetHostAddressesAsync;

    /// <summary>The ports that no target may use. The launcher enforces this; checking here rejects a session before its first step.</summary>
    internal ImmutableArray<int> GatewayPorts { get; init; } = [];

    /// <summary>Validates a target without a DNS lookup. Returns the reason why it is denied, or null.</summary>
    internal string? ValidateTarget(string target)
    {
        if (ParseHostAndPort(target) is not { } parts)
            return $"'{target}' is not in host:port format";
        if (GatewayPorts.Contains(parts.Port))
            return EgressAddressPolicy.FormatGatewayPortError(parts.Host, parts.Port);
        return IPAddress.TryParse(parts.Host, out var address) && rules.GetDenialReason(address) is { } reason ? $"{target} is {reason}" : null;
    }

    /// <summary>Returns why a listed target may not have this address, or null.</summary>
    internal string? GetDenialReason(IPAddress address) => rules.GetDenialReason(address);

    /// <summary>Resolves each target and pins it to one address, preferring IPv4.</summary>
    /// <exception cref="SandboxException">A target is, or resolves to, an address that steps may not reach.</exception>
    internal async Task<ResolvedNetworkTargets> ResolveTargetsAsync(ImmutableArray<string> targets, CancellationToken cancellationToken)
    {
        var pinned = ImmutableArray.CreateBuilder<PinnedNetworkTarget>();
        var unresolved = ImmutableArray.CreateBuilder<string>();
        foreach (var target in targets.Distinct(StringComparer.Ordinal))
        {
            var (host, port) = ParseHostAndPort(target)
                ?? throw new SandboxException(SandboxControlNames.EgressByList, $"'{target}' is not in host:port format");
            var addresses = await LookUpAddressesAsync(host, cancellationToken);
            // Reject the name if any of its addresses is denied, because a later lookup could select that address.
            foreach (var address in addresses)
                if (rules.GetDenialReason(address) is { } reason)
                    throw new SandboxException(
                        SandboxControlNames.EgressByList,
                        $"{target} resolves to {address}, which is {reason}. To allow this address, add it to CAVRA_SANDBOX__NETWORK_ALLOW"
                    );
            if (addresses.OrderBy(address => address.AddressFamily == AddressFamily.InterNetworkV6).FirstOrDefault() is { } first)
                pinned.Add(new PinnedNetworkTarget(host, first, port));
            else
                unresolved.Add(host);
        }

        return new ResolvedNetworkTargets(pinned.DrainToImmutable(), unresolved.DrainToImmutable());
    }

    /// <summary>Builds a step's <c>/etc/hosts</c>, which contains only the names that the step may reach.</summary>
    internal static string BuildHostsFile(IEnumerable<PinnedNetworkTarget> targets)
    {
        var lines = targets
            .Where(target => !IPAddress.TryParse(target.Host, out _))
            .Select(target => $"{target.Address} {target.Host}\n")
            .Distinct(StringComparer.Ordinal);
        // Put the step's entries first, so that a listed `localhost` target overrides the default entry.
        return string.Concat(lines) + SandboxEtcBuilder.DefaultHostsFile;
    }

    private static (string Host, int Port)? ParseHostAndPort(string target)
    {
        var colon = target.LastIndexOf(':');
        if (colon < 1 || !ushort.TryParse(target.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0)
            return null;
        var host = target[..colon] is ['[', .. var inner, ']'] ? inner : target[..colon];
        // Restrict the characters, because the name is written to a hosts file.
        var isName = host.Length <= 253 && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
        return isName || IPAddress.TryParse(host, out _) ? (host, port) : null;
    }

    /// <summary>Returns no addresses if the name does not resolve.</summary>
    internal async Task<IPAddress[]> LookUpAddressesAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var address))
            return [EgressAddressPolicy.NormalizeAddress(address)];
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(LookupTimeout);
        try
        {
            return [.. (await _lookup(host, timeoutCts.Token)).Select(EgressAddressPolicy.NormalizeAddress)];
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return [];
        }
    }
}
