namespace Cavra.Actors.Assurance;

/// <summary>A request to accept a handoff of operating checks.</summary>
/// <param name="TenantId">The tenant's public label. The token determines which tenant owns the handoff.</param>
/// <param name="WorkerMode">
/// <c>dry_run</c> only evaluates the checks' runbooks, <c>shadow</c> runs them without executing their commands, and <c>live</c> runs them.
/// </param>
/// <param name="Targets">The checks to run, without the blocked ones.</param>
[GenerateSerializer, Alias("cavra.accept-handoff"), Immutable]
public sealed record AcceptHandoff(
    string TenantId,
    string WorkerMode,
    string DeploymentEnvironment,
    ImmutableArray<string> Targets,
    int IntervalMinutes
)
{
    /// <summary>The request's remaining fields.</summary>
    [Id(5)] public HandoffTerms Terms { get; init; } = new();
}

/// <summary>The fields of a handoff request other than what runs and when. They are stored and displayed.</summary>
[GenerateSerializer, Alias("cavra.handoff-terms"), Immutable]
public sealed record HandoffTerms
{
    /// <summary>The requester named in the request.</summary>
    [Id(0)] public string? RequestedBy { get; init; }

    /// <summary>The owner of the workers.</summary>
    [Id(1)] public string? WorkerOwner { get; init; }

    /// <summary>The scheduler that the checks belong to.</summary>
    [Id(2)] public string? SchedulerRef { get; init; }

    /// <summary>The destination for the checks' evidence.</summary>
    [Id(3)] public string? EvidenceSinkRef { get; init; }

    /// <summary>The retry policy for the checks.</summary>
    [Id(4)] public string? RetryPolicyRef { get; init; }

    /// <summary>The checks that the request requires.</summary>
    [Id(5)] public ImmutableArray<string> RequiredChecks { get; init; } = [];

    /// <summary>The checks that have a worker target.</summary>
    [Id(6)] public ImmutableArray<string> WorkerTargets { get; init; } = [];

    /// <summary>The issues that block the handoff.</summary>
    [Id(7)] public ImmutableArray<string> Blockers { get; init; } = [];

    /// <summary>Whether the handoff has a blocked status or any blockers.</summary>
    [Id(8)] public bool IsBlocked { get; init; }
}
