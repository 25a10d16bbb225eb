using System.Text.Json.Serialization;
using Cavra.Actors.Proposals;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Policy;

/// <summary>A change to the tenant's policy that one admin proposes and another admin accepts or declines.</summary>
public sealed record PolicyProposal : Proposal
{
    public const int MaxOpenPerTenant = 20;

    /// <summary>
    /// The person responsible for the proposal, who cannot accept it. This is the proposer unless a program made the proposal.
    /// </summary>
    [JsonPropertyOrder(4)] public required string ProposedFor { get; init; }

    /// <summary>
    /// For a proposal from a repository, everyone who created or changed that repository's configuration. None of them can accept the
    /// proposal.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(4)] public ImmutableArray<string>? SourceEditors { get; init; }

    /// <summary>The SHA-256 hash of the proposed text. Policy decisions report it as their revision once the policy is active.</summary>
    [JsonPropertyOrder(6)] public required string Revision { get; init; }

    /// <summary>
    /// The revision that was active when the proposal was made. If another revision becomes active, the change must be proposed again.
    /// </summary>
    [JsonPropertyOrder(6)] public required string Replaces { get; init; }

    /// <summary>The preset that the proposal switches to; absent if the preset stays the same.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(6)] public string? Preset { get; init; }

    /// <summary>What switching to the preset means, and which settings become looser; absent if neither applies.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(6)] public ImmutableArray<string>? Effects { get; init; }

    /// <summary>Likely mistakes in the proposed access list, such as an entry that matches nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(6)] public ImmutableArray<string>? Warnings { get; init; }

    /// <summary>Whether this is the first preset of a new tenant, which one admin can choose alone; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyOrder(6)] public bool IsInitialChoice { get; init; }

    /// <summary>The proposed policy text; absent in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(8)] public string? Data { get; init; }

    /// <summary>The policy text that the proposal would replace; absent in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(8)] public string? Former { get; init; }

    /// <summary>Returns the name of the source that made the proposal; null if a person or a program made it.</summary>
    public string? GetSourceName() =>
        ProposedBy.StartsWith(RunbookSource.SubjectPrefix, StringComparison.Ordinal) ? ProposedBy[RunbookSource.SubjectPrefix.Length..] : null;
}

/// <summary>The policy that a tenant's admins accepted.</summary>
/// <param name="Data">The policy text.</param>
/// <param name="Proposal">The accepted proposal, without its policy texts.</param>
public sealed record AcceptedPolicy(string Data, PolicyProposal Proposal)
{
    /// <summary>The registry key of a tenant's only policy.</summary>
    public const string Name = "policy";

    /// <summary>Whether release 1.3.0 or an earlier one received the text, whose admins agreed to less than the whole preset.</summary>
    public bool PredatesWholePreset { get; init; }
}
