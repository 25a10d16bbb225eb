using System.Text.Json.Serialization;

namespace Cavra.Actors.Targets;

/// <summary>A plan's copy of a target whose kind has no field of its own. Approvals cover all of it.</summary>
[GenerateSerializer, Alias("cavra.planned-target"), Immutable]
public sealed record PlannedWorkerTarget : IPlannedTarget
{
    /// <summary>The kind of target.</summary>
    [Id(0)] public required string Kind { get; init; }

    /// <summary>The target's name in the inventory.</summary>
    [Id(1)] public required string Name { get; init; }

    /// <summary>The labels that policy can read.</summary>
    [Id(2)] public required ImmutableSortedDictionary<string, string> Labels { get; init; }

    /// <summary>The <c>host:port</c> destinations that the step can reach because it has this target.</summary>
    [Id(3)] public required ImmutableArray<string> Endpoints { get; init; }

    /// <summary>The IDs of the credentials that the step receives because it has this target.</summary>
    [Id(4)] public required ImmutableArray<string> Logins { get; init; }

    /// <summary>The kind's own settings. They are stored and shown, so they cannot hold a secret.</summary>
    [Id(5)] public required ImmutableSortedDictionary<string, string> Settings { get; init; }

    /// <summary>The network segment of the workers that can reach the target, or null if Cavra finds one.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    public TargetReference ToReference() => new(Kind, Name);

    public StepTarget ToStepTarget() => new(Kind, Name, Labels, () => this);

    public IEnumerable<StepTarget> ListEntries() => [ToStepTarget()];
}
