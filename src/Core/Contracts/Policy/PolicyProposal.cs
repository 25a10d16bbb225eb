using System.Text.Json.Serialization;
using Cavra.Actors.Proposals;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Policy;

/// <summary>A change of the tenant's policy that one admin proposes and another one decides about.</summary>
public sealed record PolicyProposal : Proposal
{
    /// <summary>Most that wait in a tenant at a time.</summary>
    public const int MaxOpen = 20;

    /// <summary>The person behind it, who may not accept it; the same unless a program proposed it.</summary>
    [JsonPropertyOrder(4)] public required string ProposedFor { get; init; }

    /// <summary>For a proposal of a source: everyone who created or changed that source. None of them can accept the proposal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(4)] public ImmutableArray<string>? SourceEditors { get; init; }

    /// <summary>SHA-256 of the proposed text: the revision that decisions name once it is in force.</summary>
    [JsonPropertyOrder(6)] public required string Revision { get; init; }

    /// <summary>The revision that was in force then. Once another one is, the change has to be proposed again.</summary>
    [JsonPropertyOrder(6)] public required string Replaces { get; init; }

    /// <summary>The proposed text; not in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(8)] public string? Data { get; init; }

    /// <summary>The text that it would replace; not in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonPropertyOrder(8)] public string? Former { get; init; }

    /// <summary>Returns the name of the source that made the proposal; null if a person or a program made it.</summary>
    public string? GetSourceName() =>
        ProposedBy.StartsWith(RunbookSource.SubjectPrefix, StringComparison.Ordinal) ? ProposedBy[RunbookSource.SubjectPrefix.Length..] : null;
}

/// <summary>The policy that a tenant's admins accepted.</summary>
/// <param name="Data">Its text.</param>
/// <param name="Proposal">The proposal that made it, without texts.</param>
public sealed record AcceptedPolicy(string Data, PolicyProposal Proposal)
{
    /// <summary>Its name among a tenant's policies, of which there is one.</summary>
    public const string Name = "policy";
}
