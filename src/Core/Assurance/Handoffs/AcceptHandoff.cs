namespace Cavra.Actors.Assurance;

/// <summary>What is handed over.</summary>
/// <param name="TenantId">The tenant's public label; whose the handoff is, the token says.</param>
/// <param name="WorkerMode">dry_run judges the checks' runbooks, shadow runs them without their commands, live runs them.</param>
/// <param name="Targets">The checks that run. Others that were asked for are blocked: a silo of an earlier release must not run them either.</param>
[GenerateSerializer, Alias("cavra.accept-handoff"), Immutable]
public sealed record AcceptHandoff(
    string TenantId,
    string WorkerMode,
    string DeploymentEnvironment,
    ImmutableArray<string> Targets,
    int IntervalMinutes
)
{
    /// <summary>What else the request said; null from a host of an earlier release.</summary>
    [Id(5)] public HandoffTerms? Terms { get; init; }
}

/// <summary>What a handoff's request said besides what runs and when: kept and shown.</summary>
[GenerateSerializer, Alias("cavra.handoff-terms"), Immutable]
public sealed record HandoffTerms
{
    /// <summary>Who asked, by the request.</summary>
    [Id(0)] public string? RequestedBy { get; init; }

    /// <summary>Owner of the workers.</summary>
    [Id(1)] public string? WorkerOwner { get; init; }

    /// <summary>The scheduler that the checks belong to.</summary>
    [Id(2)] public string? SchedulerRef { get; init; }

    /// <summary>Where their evidence goes.</summary>
    [Id(3)] public string? EvidenceSinkRef { get; init; }

    /// <summary>How they are repeated.</summary>
    [Id(4)] public string? RetryPolicyRef { get; init; }

    /// <summary>Checks that the request wants.</summary>
    [Id(5)] public ImmutableArray<string> RequiredChecks { get; init; } = [];

    /// <summary>Checks that have a worker target.</summary>
    [Id(6)] public ImmutableArray<string> WorkerTargets { get; init; } = [];

    /// <summary>What stands against it.</summary>
    [Id(7)] public ImmutableArray<string> Blockers { get; init; } = [];

    /// <summary>Whether it is blocked, by its status or by blockers.</summary>
    [Id(8)] public bool IsBlocked { get; init; }
}
