namespace Cavra.Actors.Simulation;

/// <summary>The result of simulating one seed.</summary>
internal sealed record SimulationResult
{
    public required int Seed { get; init; }

    /// <summary>The part of the seed's simulation that ran.</summary>
    public required SimulationScope Scope { get; init; }

    /// <summary>The SHA-256 hash of the timeline. Two runs with the same digest have identical timelines.</summary>
    public required string Digest { get; init; }

    public required long Steps { get; init; }

    public required TimeSpan VirtualTime { get; init; }

    public required int Sessions { get; init; }

    public required ImmutableArray<int> Tickets { get; init; }

    public required int Workers { get; init; }

    public required TimeSpan CalmAfter { get; init; }

    public required SituationCounts Situations { get; init; }

    public required ImmutableArray<string> Violations { get; init; }

    /// <summary>The injected faults, in order.</summary>
    public required ImmutableArray<(TimeSpan At, FaultOccurrence Strike)> InjectedFaults { get; init; }

    public required IReadOnlyList<string> Timeline { get; init; }

    public bool Failed => !Violations.IsEmpty;

    /// <summary>The first rule that was violated. Two failures are considered the same if this value is equal.</summary>
    public string? FirstViolatedRule =>
        Violations.IsEmpty ? null : Violations[0][..Math.Max(0, Violations[0].IndexOf(':', StringComparison.Ordinal))];
}
