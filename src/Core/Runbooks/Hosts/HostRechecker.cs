using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>A plan's copy of a host, and which of its optional settings the step uses. A jump host uses none.</summary>
internal sealed record HostUse(PlannedHost Host, bool SwitchesUser = false, bool CanLoadProfile = false);

/// <summary>Compares a plan's hosts with the current inventory.</summary>
internal static class HostRechecker
{
    private const string RuleId = TargetChange.RulePrefix + "host-changed";

    public static TargetChange? FindChange(PlannedStep step, RecheckScope scope)
    {
        if (step.AllHosts.IsEmpty)
            return null;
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

    public static TargetChange? FindUnavailableHost(ImmutableArray<string> names, RecheckScope scope)
    {
        var hosts = scope.Inventory.Get<InventoryHost>();
        foreach (var name in names)
        {
            if (HostFieldDefinitions.Schema.DescribeUnavailability(hosts.GetValueOrDefault(name), scope.Environment) is { } reason)
                return new(RuleId, $"host {name} {reason}");
        }

        return null;
    }

    /// <summary>Describes the first change to a host or to one of its jump hosts, or returns null.</summary>
    public static string? DescribeRouteChange(HostUse use, RecheckScope scope)
    {
        var schema = HostFieldDefinitions.Schema;
        if (scope.DescribeChange($"host {use.Host.Name}", schema, use.Host.Name, use) is { } change)
            return change;
        foreach (var jump in use.Host.ConnectionChain.Skip(1))
        {
            if (!scope.Inventory.Get<InventoryHost>().TryGetValue(jump.Name, out var current))
                return $"jump host {jump.Name} was removed";
            if (schema.DescribeEdit(new HostUse(jump), current) is { } edit)
                return $"host {jump.Name}'s {edit}";
        }

        return null;
    }
}
