using System.Text.Json.Serialization;
using Cavra.Actors.Proposals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>Where a proposal stands.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<ProposalState>))]
public enum ProposalState
{
    /// <summary>Waits for an admin.</summary>
    Open,

    /// <summary>What it asks for is done: the runbook is stored, the policy in force.</summary>
    Accepted,

    /// <summary>Not wanted.</summary>
    Declined,
}

/// <summary>A runbook, or a new version of one, that somebody who may not store it suggests.</summary>
public sealed record RunbookProposal : Proposal
{
    /// <summary>Longest text.</summary>
    public const int MaxSource = 256 * 1024;

    /// <summary>Most that wait in a tenant at a time.</summary>
    public const int MaxOpen = 100;

    /// <summary>The runbook that it is for.</summary>
    [JsonPropertyOrder(2)] public required string RunbookId { get; init; }

    /// <summary>The text, in YAML.</summary>
    [JsonPropertyOrder(2)] public required string Source { get; init; }
}
