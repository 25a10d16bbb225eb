using Cavra.Actors.Sessions;

namespace Cavra.Actors.Targets;

/// <summary>The target of a step that runs on hosts.</summary>
/// <param name="Hosts">The hosts, in start order.</param>
public sealed record PlannedHosts(ImmutableArray<PlannedHost> Hosts) : IPlannedTarget
{
    public string Kind => TargetKindNames.Host;

    public IEnumerable<StepTarget> ListEntries() => Hosts.Select(host => host.ToStepTarget());
}
