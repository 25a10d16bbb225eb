using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Policy;

/// <summary>A change of the tenant's policy that one admin proposes and another one decides about.</summary>
public sealed record PolicyProposal
{
    /// <summary>Most that wait in a tenant at a time.</summary>
    public const int MaxOpen = 20;

    /// <summary>Its id.</summary>
    public required string ProposalId { get; init; }

    /// <summary>Why, in the proposer's own words.</summary>
    public required string Reason { get; init; }

    /// <summary>Who proposed it.</summary>
    public required string ProposedBy { get; init; }

    /// <summary>The person behind it, who may not accept it; the same unless a program proposed it.</summary>
    public required string ProposedFor { get; init; }

    /// <summary>For a proposal of a source: everyone who created or changed that source. None of them can accept the proposal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? SourceEditors { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset ProposedAt { get; init; }

    /// <summary>SHA-256 of the proposed text: the revision that decisions name once it is in force.</summary>
    public required string Revision { get; init; }

    /// <summary>The revision that was in force then. Once another one is, the change has to be proposed again.</summary>
    public required string Replaces { get; init; }

    /// <summary>Where it stands.</summary>
    public ProposalState State { get; init; }

    /// <summary>Who accepted or declined it.</summary>
    public string? DecidedBy { get; init; }

    /// <summary>When.</summary>
    public DateTimeOffset? DecidedAt { get; init; }

    /// <summary>What that person said.</summary>
    public string? Notes { get; init; }

    /// <summary>The proposed text; not in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Data { get; init; }

    /// <summary>The text that it would replace; not in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Former { get; init; }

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

/// <summary>Changes of policy, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IPolicyProposals
{
    /// <summary>A page without texts, the newest first.</summary>
    /// <param name="state">Only those in this state.</param>
    Task<Page<PolicyProposal>> List(TenantId tenant, ProposalState? state, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>One with its texts; null when there is none.</summary>
    Task<PolicyProposal?> Find(TenantId tenant, string id, CancellationToken cancellationToken);

    /// <summary>Keeps a new one; false when as many wait as may.</summary>
    Task<bool> Add(PolicyProposal proposal, AuditEntry audit);

    /// <summary>
    /// Keeps what was decided; false when it was decided before. An accepted text is the tenant's policy from then on; false also when another one
    /// was accepted since it was proposed.
    /// </summary>
    Task<bool> Decide(PolicyProposal decided, AuditEntry audit);
}
