using System.Text.Json.Serialization;
using Cavra.Actors.Proposals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>The state of a proposal.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<ProposalState>))]
public enum ProposalState
{
    /// <summary>The proposal is waiting for an admin's review.</summary>
    Open,

    /// <summary>The proposal was applied: the runbook is saved or the policy is active.</summary>
    Accepted,

    /// <summary>The proposal was declined.</summary>
    Declined,
}

/// <summary>A new runbook or runbook version proposed by a user who does not have permission to save it.</summary>
public sealed record RunbookProposal : Proposal
{
    public const int MaxSourceLength = 256 * 1024;

    public const int MaxOpenPerTenant = 100;

    /// <summary>The ID of the runbook to create or update.</summary>
    [JsonPropertyOrder(2)] public required string RunbookId { get; init; }

    /// <summary>The proposed runbook, in YAML.</summary>
    [JsonPropertyOrder(2)] public required string Source { get; init; }
}
