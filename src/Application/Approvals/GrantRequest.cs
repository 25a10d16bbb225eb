using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Approvals;

/// <summary>A person's request for a standing approval.</summary>
/// <param name="Run">The requester and ticket and, for an account or group, the runbook, environment and fixed inputs.</param>
/// <param name="Holder">Who starts the runs, such as <c>schedule:nightly</c>.</param>
public sealed record GrantRequest(PlanRequest Run, string Holder)
{
    /// <summary>The webhook's rule. Optional if it has only one.</summary>
    public string? Rule { get; init; }

    /// <summary>The allowed values of inputs, each as JSON text.</summary>
    public IReadOnlyDictionary<string, ImmutableArray<string>> AllowedInputs { get; init; } =
        ImmutableDictionary<string, ImmutableArray<string>>.Empty;

    public int? Seconds { get; init; }

    public int? MaxRuns { get; init; }

    public int? PerSeconds { get; init; }
}
