using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>A plan's copy of a host, and which of its optional settings the step uses. A jump host uses none.</summary>
internal sealed record HostUse(PlannedHost Host, bool SwitchesUser = false, bool CanLoadProfile = false);

/// <summary>The inventory hosts that a step runs on.</summary>
internal sealed class HostTarget(PlannedStep step) : StepTarget
{
    private const string RuleId = TargetChange.RulePrefix + "host-changed";

    public override ImmutableArray<PlannedHost> SshDestinations => step.Hosts;

    public override IEnumerable<Destination> Destinations =>
        step.Hosts.Select(host => new Destination(host.Name, Destination.FindSegment(host), IsIdentified: true) { HasOwnResult = true });

    internal override IEnumerable<string> Logins => step.Hosts.Select(host => host.User);

    internal override IEnumerable<string> LockNames => step.Hosts.Select(host => TargetLockNames.ForHost(host.Name));

    internal static TargetChange? FindUnavailableHost(ImmutableArray<string> names, RecheckScope scope)
    {
        foreach (var name in names)
        {
            if (HostFieldDefinitions.Kind.DescribeUnavailability(scope.Inventory.Hosts.GetValueOrDefault(name), scope.Environment) is { } reason)
                return new(RuleId, $"host {name} {reason}");
        }

        return null;
    }

    /// <summary>Describes the first change to a host or to one of its jump hosts, or returns null.</summary>
    internal static string? DescribeRouteChange(HostUse use, RecheckScope scope)
    {
        var kind = HostFieldDefinitions.Kind;
        var hosts = scope.Inventory.Hosts;
        if (DescribeChange($"host {use.Host.Name}", kind, use, hosts.GetValueOrDefault(use.Host.Name), scope) is { } change)
            return change;
        foreach (var jump in use.Host.ConnectionChain.Skip(1))
        {
            if (!hosts.TryGetValue(jump.Name, out var current))
                return $"jump host {jump.Name} was removed";
            if (kind.DescribeEdit(new HostUse(jump), current) is { } edit)
                return $"host {jump.Name}'s {edit}";
        }

        return null;
    }

    internal override TargetChange? FindChange(RecheckScope scope)
    {
        var pending = scope.GetPendingHosts().ToHashSet(StringComparer.Ordinal);
        var connector = StepConnectorRegistry.GetForStep(step);
        var switchesUser = connector.GetEffectiveUser(step.Become ?? step.Rollback?.Become) is not null;
        foreach (var host in step.Hosts.Where(host => pending.Contains(host.Name)))
        {
            var use = new HostUse(host, switchesUser, CanLoadProfile: !connector.HandlesMultipleHosts);
            if (DescribeRouteChange(use, scope) is { } change)
                return new(RuleId, change);
        }

        return null;
    }
}
