using System.Text.Json.Serialization;
using Cavra.Actors.Proposals;

namespace Cavra.Actors.Access;

/// <summary>An inventory change that widens access to restricted targets, and therefore needs a second admin.</summary>
public sealed record TargetProposal : Proposal
{
    /// <summary>The maximum number of open proposals per tenant.</summary>
    public const int MaxOpenPerTenant = 100;

    /// <summary>The person who made the change, and who cannot accept it.</summary>
    [JsonPropertyOrder(4)] public required string ProposedFor { get; init; }

    /// <summary>The kind of the targets: <c>host</c>, <c>cluster</c> or <c>database</c>.</summary>
    [JsonPropertyOrder(6)] public required string Kind { get; init; }

    /// <summary>The revision of the policy for which the effects were computed.</summary>
    [JsonPropertyOrder(6)] public required string PolicyRevision { get; init; }

    /// <summary>The targets to save.</summary>
    [JsonPropertyOrder(8)] public required ImmutableArray<ProposedTarget> Targets { get; init; }
}

/// <summary>One target of a proposal.</summary>
/// <param name="Name">The target's name.</param>
/// <param name="Replaces">The version that the proposal replaces, or 0 for a new target.</param>
/// <param name="Effect">Who gains access.</param>
/// <param name="Changes">The changed fields, as in the audit log.</param>
/// <param name="Definition">The proposed target, as JSON text.</param>
public sealed record ProposedTarget(string Name, long Replaces, string Effect, string Changes, string Definition);
