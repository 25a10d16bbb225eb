using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>What a step's network targets came to.</summary>
/// <param name="Pinned">Targets with the one address that each has for this step.</param>
/// <param name="Unknown">Names that do not resolve here: not reachable, like everything that is not pinned.</param>
internal sealed record ResolvedTargets(ImmutableArray<PinnedTarget> Pinned, ImmutableArray<string> Unknown)
{
    internal static ResolvedTargets None { get; } = new([], []);
}

/// <summary>
/// Resolves a step's targets once, when it starts. The address found is the only one for the whole step, and what a name comes to later changes
/// nothing (DNS rebinding).
/// </summary>
/// <param name="lookup">The worker's own resolver; replaced in tests.</param>
internal sealed class TargetResolver(EgressRules rules, Func<string, CancellationToken, Task<IPAddress[]>>? lookup = null)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private readonly Func<string, CancellationToken, Task<IPAddress[]>> _lookup = lookup ?? Dns.GetHostAddressesAsync;

    /// <summary>Ports that no target may have. The launcher enforces this; here it rejects a run before its first step.</summary>
    internal ImmutableArray<int> GatewayPorts { get; init; } = [];

    /// <summary>What can be said without asking a name server: null, or why a target is refused.</summary>
    internal string? Refusal(string target)
    {
        if (Split(target) is not { } parts)
            return $"'{target}' is not host:port";
        if (GatewayPorts.Contains(parts.Port))
            return EgressRules.DescribeGatewayTarget(parts.Host, parts.Port);
        return IPAddress.TryParse(parts.Host, out var address) && rules.Refusal(address) is { } why ? $"{target} is {why}" : null;
    }

    /// <exception cref="SandboxException">A target is, or resolves to, an address that steps may not reach.</exception>
    internal async Task<ResolvedTargets> Resolve(ImmutableArray<string> targets, CancellationToken cancellationToken)
    {
        var pinned = ImmutableArray.CreateBuilder<PinnedTarget>();
        var unknown = ImmutableArray.CreateBuilder<string>();
        foreach (var target in targets.Distinct(StringComparer.Ordinal))
        {
            var (host, port) = Split(target) ?? throw new SandboxException(SandboxControls.EgressByList, $"'{target}' is not host:port");
            var addresses = await Addresses(host, cancellationToken);
            // One bad address spoils the name: it would be the one that is used a moment later.
            foreach (var address in addresses)
                if (rules.Refusal(address) is { } why)
                    throw new SandboxException(
                        SandboxControls.EgressByList,
                        $"{target} resolves to {address}, which is {why}. To allow it, add it to CAVRA_SANDBOX__NETWORK_ALLOW"
                    );
            if (addresses.OrderBy(address => address.AddressFamily == AddressFamily.InterNetworkV6).FirstOrDefault() is { } first)
                pinned.Add(new PinnedTarget(host, first, port));
            else
                unknown.Add(host);
        }

        return new ResolvedTargets(pinned.DrainToImmutable(), unknown.DrainToImmutable());
    }

    /// <summary>The /etc/hosts of a step: what it may reach by name, and nothing else.</summary>
    internal static string Hosts(IEnumerable<PinnedTarget> targets)
    {
        var lines = targets
            .Where(target => !IPAddress.TryParse(target.Host, out _))
            .Select(target => $"{target.Address} {target.Host}\n")
            .Distinct(StringComparer.Ordinal);
        // The step's own lines first: a listed localhost is what its target is.
        return string.Concat(lines) + ConfigurationCopy.LocalHosts;
    }

    private static (string Host, int Port)? Split(string target)
    {
        var colon = target.LastIndexOf(':');
        if (colon < 1 || !ushort.TryParse(target.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0)
            return null;
        var host = target[..colon] is ['[', .. var inner, ']'] ? inner : target[..colon];
        // It becomes a line of a hosts file.
        var isName = host.Length <= 253 && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
        return isName || IPAddress.TryParse(host, out _) ? (host, port) : null;
    }

    private async Task<IPAddress[]> Addresses(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var address))
            return [EgressRules.Plain(address)];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            return [.. (await _lookup(host, limit.Token)).Select(EgressRules.Plain)];
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return [];
        }
    }
}
