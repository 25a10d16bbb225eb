using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Determines what one playbook process can connect to. Access never extends beyond the step's hosts, which are the hosts that requirements
/// and locks cover. The worker logs in to jump hosts, which only forward connections.
/// </summary>
internal sealed class PlaybookNetworkAccess(ConnectorCall call)
{
    /// <summary>The size of the largest step in which every wave can reach all hosts. Each process resolves every host that it can reach.</summary>
    private const int MaxHostsReachableFromEveryWave = 250;

    private readonly ImmutableArray<PlannedHost> _reachable = FindReachableHosts(call);

    /// <summary>The hosts that are reached directly, without a jump host, as <c>host:port</c>.</summary>
    public ImmutableArray<string> Network =>
        [.. _reachable.Where(host => host.Jump is null).Select(SshClientConfigBuilder.GetFirstHopEndpoint).Distinct(StringComparer.Ordinal)];

    /// <summary>The routes to the hosts that are behind jump hosts.</summary>
    public ImmutableArray<ConnectorRoute> Routes =>
    [
        .. _reachable.Where(host => host.Jump is not null).Select((host, index) =>
            new ConnectorRoute(GetLocalAddress(index), SshClientConfigBuilder.GetFirstHopEndpoint(host),
                [.. host.ConnectionChain.Reverse().Select(SshConnector.CreateLogin)])),
    ];

    /// <summary>The SSH key credentials that only jump hosts use.</summary>
    public ImmutableArray<string> JumpHostKeys =>
        [.. JumpHosts.Select(SshClientConfigBuilder.GetKeyCredentialId)
            .Except(call.Step.Hosts.Select(SshClientConfigBuilder.GetKeyCredentialId), StringComparer.Ordinal)];

    /// <summary>The names and addresses that the playbook can see but cannot connect to. Connecting to one produces a clear error.</summary>
    public IEnumerable<string> BlockedNames => (call.Step.Inventory.IsDefault ? [] : call.Step.Inventory).Select(host => host.Address)
        .Concat(JumpHosts.SelectMany(host => new[] { host.Name, host.Address }))
        .Except(call.Step.Hosts.SelectMany(host => new[] { host.Name, host.Address }), StringComparer.Ordinal);

    /// <summary>The names and addresses of the step's hosts that only another wave can connect to.</summary>
    public IEnumerable<string> UnreachableStepHostNames => call.Step.Hosts.SelectMany(host => new[] { host.Name, host.Address })
        .Except(_reachable.SelectMany(host => new[] { host.Name, host.Address }), StringComparer.Ordinal);

    /// <summary>The step's hosts that the process cannot reach, but can ask for before its first task.</summary>
    public IEnumerable<PlannedHost> RequestableHosts =>
        call.DelegateHosts.IsEmpty ? call.Step.Hosts.ExceptBy(_reachable.Select(host => host.Name), host => host.Name, StringComparer.Ordinal) : [];

    private IEnumerable<PlannedHost> JumpHosts => call.Step.Hosts.SelectMany(host => host.ConnectionChain.Skip(1));

    /// <summary>
    /// Returns the hosts of the current batch, plus the other hosts of the step, to which tasks can be delegated. In a large step, those
    /// are only the hosts that the process asked for, and the hosts on their or the batch's jump path or directly behind a host on it.
    /// </summary>
    private static ImmutableArray<PlannedHost> FindReachableHosts(ConnectorCall call)
    {
        var pathHosts = call.LoginHosts.SelectMany(host => host.ConnectionChain).Select(host => host.Name).ToHashSet(StringComparer.Ordinal);
        // Exclude certificate hosts, because certificates are issued only for the current batch and the hosts that it asked for.
        var others = call.Step.Hosts.Where(host => !host.Certificate).Where(host => call.Step.Hosts.Length <= MaxHostsReachableFromEveryWave
            ? host.ConnectionChain.All(hop => !hop.Certificate || pathHosts.Contains(hop.Name))
            : pathHosts.Contains(host.Name) || pathHosts.Contains(host.Jump?.Name ?? ""));
        return [.. call.LoginHosts.Concat(others).DistinctBy(host => host.Name, StringComparer.Ordinal)];
    }

    /// <summary>
    /// Returns a unique loopback address in the sandbox for a routed host, because hosts behind different jump hosts can have the same
    /// address.
    /// </summary>
    private static string GetLocalAddress(int index) => string.Create(CultureInfo.InvariantCulture, $"127.77.{index / 250}.{(index % 250) + 1}");
}
