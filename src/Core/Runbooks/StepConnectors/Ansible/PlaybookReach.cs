using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Determines what one run of a playbook can connect to. That is never more than the step's hosts, which requirements and locks see. The worker
/// logs in to the jump hosts, and they only forward.
/// </summary>
internal sealed class PlaybookReach(ConnectorCall call)
{
    private readonly ImmutableArray<PlannedHost> _reachable = FindReachable(call);

    /// <summary>The hosts that need no jump host, as <c>host:port</c>.</summary>
    public ImmutableArray<string> Network =>
        [.. _reachable.Where(host => host.Jump is null).Select(SshConfiguration.FirstStop).Distinct(StringComparer.Ordinal)];

    /// <summary>The hosts behind jump hosts.</summary>
    public ImmutableArray<ConnectorRoute> Routes =>
    [
        .. _reachable.Where(host => host.Jump is not null).Select((host, index) =>
            new ConnectorRoute(GetLocalAddress(index), SshConfiguration.FirstStop(host), [.. host.Way.Reverse().Select(SshConnector.Login)])),
    ];

    /// <summary>The keys that only jump hosts use.</summary>
    public ImmutableArray<string> JumpHostKeys =>
        [.. JumpHosts.Select(SshConfiguration.KeyOf).Except(call.Step.Hosts.Select(SshConfiguration.KeyOf), StringComparer.Ordinal)];

    /// <summary>Names and addresses that the playbook may know but cannot reach. Connecting to one gives a clear error.</summary>
    public IEnumerable<string> ForeignNames => (call.Step.Inventory.IsDefault ? [] : call.Step.Inventory).Select(host => host.Address)
        .Concat(JumpHosts.SelectMany(host => new[] { host.Name, host.Address }))
        .Except(call.Step.Hosts.SelectMany(host => new[] { host.Name, host.Address }), StringComparer.Ordinal);

    private IEnumerable<PlannedHost> JumpHosts => call.Step.Hosts.SelectMany(host => host.Way.Skip(1));

    /// <summary>Returns the current hosts, and the other hosts of the step that are one of their jump hosts or are behind one.</summary>
    private static ImmutableArray<PlannedHost> FindReachable(ConnectorCall call)
    {
        var onTheWay = call.Hosts.SelectMany(host => host.Way).Select(host => host.Name).ToHashSet(StringComparer.Ordinal);
        // Certificates are issued only for the current hosts.
        var others = call.Step.Hosts.Where(host => !host.Certificate && (onTheWay.Contains(host.Name) || onTheWay.Contains(host.Jump?.Name ?? "")));
        return [.. call.Hosts.Concat(others).DistinctBy(host => host.Name, StringComparer.Ordinal)];
    }

    /// <summary>Hosts behind different jump hosts can have the same address, so each gets its own on the sandbox's loopback interface.</summary>
    private static string GetLocalAddress(int index) => string.Create(CultureInfo.InvariantCulture, $"127.77.{index / 250}.{(index % 250) + 1}");
}
