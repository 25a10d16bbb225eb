using Cavra.Actors.Databases;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Sessions;

/// <summary>Stores the step's one target, and maps the field of each kind to it.</summary>
public sealed partial record PlannedStep
{
    [NonSerialized] private IPlannedTarget? _target;

    // Workers that are grain clients expect one field for each kind, and Orleans cannot call an init accessor.
    [Id(30)] internal ImmutableArray<PlannedHost> SentHosts { get => Hosts; set => SetHosts(value); }

    [Id(100)] internal PlannedKubeCluster? SentCluster { get => Cluster; set => SetTarget(value); }

    [Id(130)] internal PlannedDatabase? SentDatabase { get => Database; set => SetTarget(value); }

    [Id(900)] internal PlannedWorkerTarget? SentWorkerTarget { get => WorkerTarget; set => SetTarget(value); }

    /// <summary>Lists the inventory entries of the step's target. Free-form <see cref="Targets"/> are only the names of locks.</summary>
    public IEnumerable<StepTarget> ListTargets() => Target?.ListEntries() ?? [];

    /// <summary>Returns the target of a step that does not run on hosts, or null.</summary>
    public StepTarget? FindSingleTarget() => Target is PlannedHosts ? null : Target?.ListEntries().Single();

    /// <summary>Null removes only a target of this kind, because a reader also sets the fields of the other kinds.</summary>
    private void SetTarget<T>(T? target) where T : class, IPlannedTarget
    {
        if (target is not null || _target is T)
            _target = target;
    }

    private void SetHosts(ImmutableArray<PlannedHost> hosts)
    {
        if (!hosts.IsDefaultOrEmpty || _target is null or PlannedHosts)
            _target = hosts.IsDefault ? null : new PlannedHosts(hosts);
    }
}
